// The roles of `pnpm bench neighbors`. Each runs in its own process, so that the noisy client's
// goroutines and garbage collection do not count as the victim's latency.

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

var (
	role        = flag.String("role", "", "prepare, leader, victim or noise")
	name        = flag.String("name", "root", "a role's user agent, and its user with -password")
	password    = flag.String("password", "", "the password of every user; prepare then enables authentication")
	address     = flag.String("address", "127.0.0.1", "a role's source address")
	authority   = flag.String("authority", "", "CA file, for mutual TLS")
	certificate = flag.String("certificate", "", "path of a role's certificate and key, without .crt and .key")
	isLeased    = flag.Bool("leased", false, "prepare attaches all keys to one lease")
)

func runRole(ctx context.Context) {
	run := map[string]func(context.Context) any{"prepare": prepare, "leader": leader, "victim": victim, "noise": noise}[*role]
	if run == nil {
		log.Fatalf("unknown role %q", *role)
	}
	must(json.NewEncoder(os.Stdout).Encode(run(ctx)))
}

func checked[T any](value T, err error) T {
	must(err)
	return value
}

func keyAt(number int) string { return fmt.Sprintf("key/%08d", number) }

func randomText(random *rand.Rand) string {
	bytes := make([]byte, *valueBytes)
	random.Read(bytes)
	return string(bytes)
}

var mutualTLS = sync.OnceValue(func() *tls.Config {
	if *authority == "" {
		return nil
	}
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(checked(os.ReadFile(*authority)))
	config.Certificates = append(config.Certificates, checked(tls.LoadX509KeyPair(*certificate+".crt", *certificate+".key")))
	return config
})

// Connects with the role's identity, and sends one read.
func dial(ctx context.Context) (*clientv3.Client, error) {
	source := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(*address)}}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: strings.Split(*endpoints, ","),
		Username:  *name, // ignored without a password
		Password:  *password,
		TLS:       mutualTLS(),
		Logger:    zap.NewNop(),
		DialOptions: []grpc.DialOption{
			grpc.WithUserAgent(*name),
			grpc.WithContextDialer(func(ctx context.Context, to string) (net.Conn, error) { return source.DialContext(ctx, "tcp", to) }),
		},
	})
	if err == nil {
		if _, err = client.Get(ctx, keyAt(0)); err != nil {
			client.Close()
		}
	}
	return client, err
}

// Writes -keys keys. With -password, it creates root and the users that the arguments name.
func prepare(ctx context.Context) any {
	const writers, batch = 8, 100
	client := checked(dial(ctx))
	lease := clientv3.NoLease
	if *isLeased {
		lease = checked(client.Grant(ctx, 3600)).ID
	}
	var running sync.WaitGroup
	for writer := range writers {
		random := rand.New(rand.NewSource(int64(writer)))
		running.Go(func() {
			for at := writer * batch; at < *keys; at += writers * batch {
				ops := make([]clientv3.Op, min(batch, *keys-at))
				for i := range ops {
					ops[i] = clientv3.OpPut(keyAt(at+i), randomText(random), clientv3.WithLease(lease))
				}
				checked(client.Txn(ctx).Then(ops...).Commit())
			}
		})
	}
	running.Wait()
	if *password != "" {
		for _, user := range append(flag.Args(), "root") {
			checked(client.UserAdd(ctx, user, *password))
			checked(client.RoleAdd(ctx, user))
			checked(client.UserGrantRole(ctx, user, user))
			checked(client.RoleGrantPermission(ctx, user, "a", "z", clientv3.PermissionType(clientv3.PermReadWrite)))
		}
		checked(client.AuthEnable(ctx))
	}
	return nil
}

// The leader's endpoint, once every member responds.
func leader(ctx context.Context) any {
	for client := checked(dial(ctx)); ; time.Sleep(100 * time.Millisecond) {
		leaders := slices.DeleteFunc(client.Endpoints(), func(endpoint string) bool {
			status := checked(client.Status(ctx, endpoint))
			return status.Leader != status.Header.MemberId
		})
		if len(leaders) == 1 {
			return leaders[0]
		}
	}
}

type summary struct {
	Count     int     `json:"count"`
	Failed    int     `json:"failed"`
	P99Ms     float64 `json:"p99Ms"`
	LastError string  `json:"lastError,omitempty"`
}

// Collects the outcomes of concurrent requests. A failed request's latency counts too.
type recorder struct {
	mutex     sync.Mutex
	latencies []time.Duration
	totals    summary
}

func (r *recorder) record(began time.Time, err error) {
	latency := time.Since(began)
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.latencies = append(r.latencies, latency)
	r.totals.Count++
	if err != nil {
		r.totals.Failed++
		r.totals.LastError = err.Error()
	}
}

func (r *recorder) summary() summary {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.totals.Count > 0 {
		slices.Sort(r.latencies)
		r.totals.P99Ms = float64(r.latencies[(r.totals.Count*99-1)/100].Microseconds()) / 1000
	}
	return r.totals
}
