// The loads of the official Go client.
package main

import (
	"fmt"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"
)

func get() float64 {
	client := dial()
	return repeat(*clients, func(int) {
		key, end := randomRange()
		require(len(result(client.Get(ctx, key, clientv3.WithRange(end))).Kvs) == *span, "a range lacks keys")
	})
}

func put() float64 {
	client, next := dial(), randomWrites()
	return repeat(*clients, func(int) {
		key, value := next()
		result(client.Put(ctx, key, value))
	})
}

func login() float64 {
	client := dial()
	name, password, _ := strings.Cut(*user, ":")
	return repeat(*clients, func(int) { result(client.Authenticate(ctx, name, password)) })
}

// leaseCycle registers a service under a new lease, and revokes the lease.
func leaseCycle() float64 {
	client := dial()
	return repeat(*clients, func(caller int) {
		lease := result(client.Grant(ctx, 60)).ID
		result(client.Put(ctx, fmt.Sprint("/services/", caller), "192.0.2.1:8080", clientv3.WithLease(lease)))
		result(client.Revoke(ctx, lease))
	})
}

func watchHistory() float64 {
	client := dial()
	return float64(*keys) / timed(func() {
		responses := client.Watch(ctx, dataPrefix, clientv3.WithPrefix(), clientv3.WithRev(1))
		for events := 0; events < *keys; {
			events += eventsIn(responses)
		}
	})
}

// watchLive puts ten keys at once, and waits until each of -clients watchers has their events. It counts the events.
func watchLive() float64 {
	const writers = 10
	client, value := dial(), valueAt(0)
	watchers := make([]clientv3.WatchChan, *clients)
	for index := range watchers {
		watchers[index] = client.Watch(ctx, "/live/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		eventsIn(watchers[index])
	}
	return float64(writers**clients) * repeat(1, func(int) {
		inParallel(writers, func(writer int) { result(client.Put(ctx, fmt.Sprint("/live/", writer), value)) })
		for _, watcher := range watchers {
			for events := 0; events < writers; {
				events += eventsIn(watcher)
			}
		}
	})
}

func eventsIn(responses clientv3.WatchChan) int {
	response, isOpen := <-responses
	require(isOpen, "a watch has ended")
	succeed(response.Err())
	return len(response.Events)
}

// contend lets -clients sessions take turns at one lock or election.
func contend(acquireAndRelease func(*concurrency.Session)) float64 {
	client := dial()
	sessions := make([]*concurrency.Session, *clients)
	for index := range sessions {
		sessions[index] = result(concurrency.NewSession(client))
		defer sessions[index].Close()
	}
	return repeat(*clients, func(caller int) { acquireAndRelease(sessions[caller]) })
}

func mutex() float64 {
	return contend(func(session *concurrency.Session) {
		lock := concurrency.NewMutex(session, "/mutex")
		succeed(lock.Lock(ctx))
		succeed(lock.Unlock(ctx))
	})
}

func election() float64 {
	return contend(func(session *concurrency.Session) {
		candidate := concurrency.NewElection(session, "/election")
		succeed(candidate.Campaign(ctx, "candidate"))
		succeed(candidate.Resign(ctx))
	})
}

func lockService() float64 { return contendAtService("/v3lockpb.Lock/", "Lock", "Unlock") }

func electionService() float64 {
	return contendAtService("/v3electionpb.Election/", "Campaign", "Resign")
}

// contendAtService encodes the messages itself, because their generated code is in etcd's server module. In both services, the
// first request is a name and a lease, and field 2 of its response is field 1 of the second request.
func contendAtService(service, acquire, release string) float64 {
	return contend(func(session *concurrency.Session) {
		call := func(method string, request []byte) (response []byte) {
			connection := session.Client().ActiveConnection()
			succeed(connection.Invoke(ctx, service+method, request, &response, grpc.ForceCodec(bytesCodec{})))
			return response
		}
		lease := protowire.AppendVarint(protowire.AppendTag(nil, 2, protowire.VarintType), uint64(session.Lease()))
		response := call(acquire, append(firstField([]byte(service+"name")), lease...))
		_, _, headerLength := protowire.ConsumeField(response)
		ownership, length := protowire.ConsumeBytes(response[headerLength+1:])
		require(length > 0, "a response lacks the key")
		call(release, firstField(ownership))
	})
}

func firstField(content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), content)
}

type bytesCodec struct{}

func (bytesCodec) Name() string                        { return "proto" }
func (bytesCodec) Marshal(message any) ([]byte, error) { return message.([]byte), nil }
func (bytesCodec) Unmarshal(data []byte, message any) error {
	*message.(*[]byte) = data
	return nil
}
