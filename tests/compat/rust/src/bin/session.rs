//! The session scenario (clients/README.md) with the crate etcd-client, which leaves renewals to its user.

use std::time::Duration;

use etcd_client::{Certificate, Client, ConnectOptions, PutOptions, TlsOptions, WatchOptions};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let args: Vec<String> = std::env::args().collect();
    let tls = TlsOptions::new().ca_certificate(Certificate::from_pem(std::fs::read(&args[2])?));
    let options = ConnectOptions::new().with_tls(tls).with_user("app", "app-password");
    let connect = || Client::connect(args[1].split(',').collect::<Vec<_>>(), Some(options.clone()));
    let mut client = connect().await?;
    let lease = client.lease_grant(30, None).await?.id();
    let mut stream = client.watch("app/events/", Some(WatchOptions::new().with_prefix().with_start_revision(1))).await?;
    client.put(args[3].as_str(), "", Some(PutOptions::new().with_lease(lease))).await?;
    tokio::spawn(async move {
        while let Some(response) = stream.message().await.expect("the watch has failed") {
            for kv in response.events().iter().filter_map(|event| event.kv()) {
                println!("{} {}", kv.mod_revision(), kv.value().len());
            }
        }
    });
    loop {
        tokio::time::sleep(Duration::from_secs(5)).await;
        if let Err(error) = async { connect().await?.lease_keep_alive(lease).await }.await {
            eprintln!("renewal: {error}");
        }
    }
}
