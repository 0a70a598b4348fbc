import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import java.io.File;
import java.nio.charset.StandardCharsets;

/** The session scenario (clients/README.md) with jetcd. */
public final class Session {
  static void main(String[] args) throws Exception {
    Client client = Client.builder()
        .endpoints(args[0].split(","))
        .sslContext(builder -> builder.trustManager(new File(args[1])))
        .user(bytes("app"))
        .password(bytes("app-password"))
        .build();
    long lease = client.getLeaseClient().grant(30).get().getID();
    client.getLeaseClient().keepAlive(lease, Observers.observer(_ -> {}));
    var options = WatchOption.builder().isPrefix(true).withRevision(1).build();
    client.getWatchClient().watch(bytes("app/events/"), options, Watch.listener(response -> {
      for (var event : response.getEvents())
        IO.println(event.getKeyValue().getModRevision() + " " + event.getKeyValue().getValue().size());
    }, error -> System.err.println(error)));
    client.getKVClient().put(bytes(args[2]), bytes(""), PutOption.builder().withLeaseId(lease).build()).get();
    System.in.read();
    System.exit(0);
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }
}
