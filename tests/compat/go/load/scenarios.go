package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

type scenario struct {
	name  string
	round func(context.Context, *clientv3.Client)
}

var scenarios = []scenario{
	{"busy-watcher", busyWatcher},
	{"watch-churn", watchChurn},
	{"expired-deadlines", expiredDeadlines},
	{"keep-alives", keepAlives},
	{"large-puts", func(ctx context.Context, client *clientv3.Client) { putAll(ctx, client, 75*scale, megabyte) }},
	{"medium-puts", func(ctx context.Context, client *clientv3.Client) { putAll(ctx, client, 1500*scale, megabyte[:40_000]) }},
	{"large-puts-many-connections", largePutsOnManyConnections},
	{"large-gets", largeGets},
	{"slow-readers", slowReaders},
	{"slow-link", slowLink},
	{"reconnect-storm", reconnectStorm},
	{"large-metadata", largeMetadata},
}

var megabyte = strings.Repeat("v", 1_000_000)

func put(ctx context.Context, client *clientv3.Client, key, value string) int64 {
	response, err := client.Put(ctx, "load/"+key, value)
	must(err)
	return response.Header.Revision
}

func putAll(ctx context.Context, client *clientv3.Client, count int, value string) {
	parallel(count, func(i int) { put(ctx, client, fmt.Sprint(i), value) })
}

// watch returns once the watcher exists. Watchers with different metadata get streams of their own.
func watch(ctx context.Context, client *clientv3.Client, key string, stream int) clientv3.WatchChan {
	ctx = metadata.AppendToOutgoingContext(ctx, "stream", fmt.Sprint(stream))
	events := client.Watch(ctx, "load/"+key, clientv3.WithCreatedNotify())
	created := <-events
	expect(created.Created, "a watcher was not created: %v", created.Err())
	return events
}

func awaitEvents(events clientv3.WatchChan, count int) {
	for count > 0 {
		response, isOpen := <-events
		must(response.Err())
		expect(isOpen, "a watch ended with %d events missing", count)
		count -= len(response.Events)
	}
}

// The client follows each delivery with a ping and a window update.
func busyWatcher(ctx context.Context, client *clientv3.Client) {
	events := watch(ctx, client, "busy", 0)
	writer := connect(nil)
	defer writer.Close()
	parallel(8, func(int) {
		for range 250 {
			put(ctx, writer, "busy", "v")
		}
	})
	awaitEvents(events, 2000)
}

func watchChurn(ctx context.Context, client *clientv3.Client) {
	kept := watch(ctx, client, "kept", -1)
	others, cancel := context.WithCancel(ctx)
	parallel(5000, func(i int) { watch(others, client, "other", i) })
	cancel()
	put(ctx, client, "kept", "v")
	awaitEvents(kept, 1)
}

func expiredDeadlines(ctx context.Context, client *clientv3.Client) {
	parallel(200, func(i int) {
		for range 100 {
			short, cancel := context.WithTimeout(ctx, time.Duration(1+i%20)*time.Millisecond)
			_, err := client.Get(short, "load/none")
			cancel()
			code := status.Code(err)
			expect(err == nil || errors.Is(err, context.DeadlineExceeded) || code == codes.DeadlineExceeded, "%v", err)
		}
	})
}

// Renews each lease on the shared stream, and on a stream of its own.
func keepAlives(ctx context.Context, client *clientv3.Client) {
	parallel(3000, func(int) {
		lease, err := client.Grant(ctx, 300)
		must(err)
		renewals, err := client.KeepAlive(ctx, lease.ID)
		must(err)
		_, err = client.KeepAliveOnce(ctx, lease.ID)
		must(err)
		expect(<-renewals != nil, "a lease was not renewed")
		_, err = client.Revoke(ctx, lease.ID)
		must(err)
	})
}

func largePutsOnManyConnections(ctx context.Context, _ *clientv3.Client) {
	parallel(25*scale, func(int) {
		client := connect(nil)
		defer client.Close()
		putAll(ctx, client, 3, megabyte)
	})
}

func largeGets(ctx context.Context, client *clientv3.Client) {
	put(ctx, client, "large", megabyte)
	parallel(750*scale, func(int) {
		response, err := client.Get(ctx, "load/large")
		must(err)
		expect(len(response.Kvs[0].Value) == len(megabyte), "a value was cut")
	})
}

// Streams that nobody reads while 4 MB of events are due for each. A few then read them all; the others must still be open.
func slowReaders(ctx context.Context, client *clientv3.Client) {
	const events = 200
	streams := make([]pb.Watch_WatchClient, 500*scale)
	create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("load/slow")}}
	parallel(len(streams), func(i int) {
		stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(ctx, grpc.MaxCallRecvMsgSize(1<<30))
		must(err)
		must(stream.Send(&pb.WatchRequest{RequestUnion: create}))
		_, err = stream.Recv()
		must(err)
		streams[i] = stream
	})
	writer := connect(nil)
	defer writer.Close()
	parallel(events, func(int) { put(ctx, writer, "slow", megabyte[:20_000]) })
	parallel(len(streams), func(i int) {
		wanted := 1
		if i%100 == 0 {
			wanted = events
		}
		for wanted > 0 {
			response, err := streams[i].Recv()
			must(err)
			wanted -= len(response.Events)
		}
	})
}

func slowLink(ctx context.Context, client *clientv3.Client) {
	slow := connect(func(conn net.Conn) net.Conn { return slowConn{conn} })
	defer slow.Close()
	parallel(2, func(i int) { putAll(ctx, []*clientv3.Client{slow, client}[i], 10, megabyte[:200_000]) })
}

func reconnectStorm(ctx context.Context, _ *clientv3.Client) {
	parallel(1000, func(int) {
		client := connect(nil)
		defer client.Close()
		_, err := client.Get(ctx, "load/none")
		must(err)
	})
}

// As large as a token with thousands of claims.
func largeMetadata(ctx context.Context, client *clientv3.Client) {
	ctx = metadata.AppendToOutgoingContext(ctx, "claims", megabyte[:200_000])
	putAll(ctx, client, 100, "v")
}
