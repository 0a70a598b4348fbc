// The clients of `pnpm bench interfaces`. Runs one load against one endpoint, and prints how many operations it completed in a second.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var (
	endpoint    = flag.String("endpoint", "", "URL of the member or proxy")
	authority   = flag.String("ca", "", "certificate authority of an https endpoint")
	user        = flag.String("user", "", "name:password")
	keys        = flag.Int("keys", 0, "keys in the store")
	valueBytes  = flag.Int("value-bytes", 0, "size of a value")
	clients     = flag.Int("clients", 1, "concurrent callers, or the watchers of watch-live")
	span        = flag.Int("span", 1, "keys in a range")
	reconnects  = flag.Bool("reconnect", false, "open a connection for each JSON request")
	permissions = flag.Int("permissions", 0, "permissions of the user that enable-auth creates")
	givenLease  = flag.Int64("lease", 0, "the lease that websocket-keep-alive renews, instead of a new one")
	seconds     = flag.Float64("seconds", 1, "duration of a repeated load")
)

var loads = map[string]func() float64{
	"fill": fill, "enable-auth": enableAuth,
	"get": get, "put": put, "login": login, "lease": leaseCycle,
	"mutex": mutex, "election": election, "lock-service": lockService, "election-service": electionService,
	"watch-history": watchHistory, "watch-live": watchLive,
	"json-get": jsonGet, "json-put": jsonPut, "json-watch-history": jsonWatchHistory,
	"websocket-watch-history": webSocketWatchHistory, "websocket-keep-alive": webSocketKeepAlive,
}

// The deadline ends a load whose server hangs.
var ctx, cancel = context.WithTimeout(context.Background(), 15*time.Minute)

func main() {
	defer cancel()
	context.AfterFunc(ctx, func() { require(ctx.Err() == context.Canceled, "the load did not finish") })
	flag.Parse()
	load, isKnown := loads[flag.Arg(0)]
	require(isKnown, "unknown load "+flag.Arg(0))
	fmt.Println(load())
}

func require(holds bool, problem string) {
	if !holds {
		fmt.Fprintln(os.Stderr, problem)
		os.Exit(1)
	}
}

func succeed(err error) {
	if err != nil {
		require(false, err.Error())
	}
}

func result[T any](value T, err error) T {
	succeed(err)
	return value
}

func tlsConfig() *tls.Config {
	if !strings.HasPrefix(*endpoint, "https:") {
		return nil
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(result(os.ReadFile(*authority)))
	return &tls.Config{RootCAs: roots}
}

// dial returns a client that is connected and, with -user, authenticated.
func dial() *clientv3.Client {
	name, password, _ := strings.Cut(*user, ":")
	client := result(clientv3.New(clientv3.Config{
		Endpoints: []string{*endpoint}, TLS: tlsConfig(), Username: name, Password: password,
		DialTimeout: time.Minute, Logger: zap.NewNop(),
	}))
	result(client.Get(ctx, keyAt(0)))
	return client
}

// repeat runs the operation in each of the callers until -seconds have passed, and returns the operations a second.
func repeat(callers int, operation func(caller int)) float64 {
	inParallel(callers, operation) // This opens the connections, so it does not count.
	var completed atomic.Int64
	elapsed := timed(func() {
		end := time.Now().Add(time.Duration(*seconds * float64(time.Second)))
		inParallel(callers, func(caller int) {
			for isDue := true; isDue; isDue = time.Now().Before(end) {
				operation(caller)
				completed.Add(1)
			}
		})
	})
	return float64(completed.Load()) / elapsed
}

func inParallel(callers int, work func(caller int)) {
	var group sync.WaitGroup
	for caller := range callers {
		group.Go(func() { work(caller) })
	}
	group.Wait()
}

// timed returns the seconds that the work takes.
func timed(work func()) float64 {
	start := time.Now()
	work()
	return time.Since(start).Seconds()
}
