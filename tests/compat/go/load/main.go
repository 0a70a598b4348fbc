// Runs one load scenario with etcd's Go client: load ENDPOINT SCENARIO SECONDS. Without arguments it lists the scenarios.
// A scenario repeats until the time is over, at least once. It fails on any unexpected error and on any lost connection.
package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// A round that takes longer than this is a deadlock.
const roundLimit = 5 * time.Minute

var endpoint string

// Multiplies the counts of the most expensive scenarios: 2 in a timed run, 1 in a single round.
var scale = 1

func main() {
	if len(os.Args) < 4 {
		for _, one := range scenarios {
			fmt.Println(one.name)
		}
		return
	}
	endpoint = os.Args[1]
	seconds, err := strconv.ParseFloat(os.Args[3], 64)
	must(err)
	if seconds > 0 {
		scale = 2
	}
	for _, one := range scenarios {
		if one.name == os.Args[2] {
			repeat(one, time.Now().Add(time.Duration(seconds*float64(time.Second))))
			return
		}
	}
	must(fmt.Errorf("unknown scenario %q", os.Args[2]))
}

// All rounds use one connection, so that limits on rates are reached too.
func repeat(one scenario, until time.Time) {
	client := connect(nil)
	rounds := 0
	for ; rounds == 0 || time.Now().Before(until); rounds++ {
		ctx, cancel := context.WithTimeout(context.Background(), roundLimit)
		one.round(ctx, client)
		deleted, err := client.Delete(ctx, "load/", clientv3.WithPrefix())
		must(err)
		if deleted.Deleted > 0 {
			_, err = client.Compact(ctx, deleted.Header.Revision)
			must(err)
		}
		cancel()
	}
	fmt.Printf("%d rounds\n", rounds)
}

// connect returns a client that ends the program if it has to reconnect. `wrap` may be nil.
func connect(wrap func(net.Conn) net.Conn) *clientv3.Client {
	var dials atomic.Int32
	dial := func(ctx context.Context, _ string) (net.Conn, error) {
		if dials.Add(1) > 1 {
			must(fmt.Errorf("the connection was lost"))
		}
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", endpoint)
		if err != nil || wrap == nil {
			return conn, err
		}
		return wrap(conn), nil
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints:            []string{endpoint},
		DialTimeout:          time.Minute, // also how long the first renewal of a lease may take
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: time.Minute,
		DialOptions:          []grpc.DialOption{grpc.WithContextDialer(dial)},
		Logger:               zap.NewNop(),
	})
	must(err)
	return client
}

// slowConn sends about 2 MB a second.
type slowConn struct{ net.Conn }

func (conn slowConn) Write(bytes []byte) (int, error) {
	time.Sleep(time.Duration(len(bytes)) * 500 * time.Nanosecond)
	return conn.Conn.Write(bytes)
}

func parallel(count int, run func(i int)) {
	var group sync.WaitGroup
	for i := range count {
		group.Go(func() { run(i) })
	}
	group.Wait()
}

func must(err error) {
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

func expect(isTrue bool, format string, values ...any) {
	if !isTrue {
		must(fmt.Errorf(format, values...))
	}
}
