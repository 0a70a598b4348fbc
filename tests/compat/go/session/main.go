// The session scenario (clients/README.md) with the official Go client.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	urls, caFile, key := os.Args[1], os.Args[2], os.Args[3]
	ctx := context.Background()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(caFile)))
	client := must(clientv3.New(clientv3.Config{
		Endpoints: strings.Split(urls, ","),
		TLS:       &tls.Config{RootCAs: roots},
		Username:  "app",
		Password:  "app-password",
	}))
	session := must(concurrency.NewSession(client, concurrency.WithTTL(30)))
	responses := client.Watch(ctx, "app/events/", clientv3.WithPrefix(), clientv3.WithRev(1))
	must(client.Put(ctx, key, "", clientv3.WithLease(session.Lease())))
	for response := range responses {
		for _, event := range response.Events {
			fmt.Println(event.Kv.ModRevision, len(event.Kv.Value))
		}
		if err := response.Err(); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
	}
	<-session.Done()
}
