// The latency of one client of the official Go library, on the network of ../gray-failures/go/network.go. main.ts runs it.
//
//	latency [flags] DIRECTORY SERVER...      in empty network and process namespaces, as root
//
// Each SERVER gets a cluster on the same hosts, and they take turns. It prints a JSON array of rows.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var (
	size     = flag.Int("members", 3, "size of each cluster")
	duration = flag.Duration("each", 40*time.Second, "length of the warm-up, and of the measurement at each distance")
	ctx      = context.Background()
)

// A store has one client for each of its members.
type store []*etcd.Client

// samples holds milliseconds by kind of request.
type samples map[string][]float64

type row struct {
	RttMs   float64 `json:"rttMs"`
	Through string  `json:"through"`
	// For each server, by kind of request.
	MediansMs []map[string]float64 `json:"mediansMs"`
	Count     int                  `json:"count"`
}

func start(n *network, index int, server string) (clients store) {
	peerURL := func(host int) string { return fmt.Sprintf("https://%s:%d", address(host), 2380+10*index) }
	var peers []string
	for host := range *size {
		peers = append(peers, fmt.Sprintf("m%d=%s", host, peerURL(host)))
	}
	for host := range *size {
		clientURL := fmt.Sprintf("http://%s:%d", address(host), 2379+10*index)
		command := n.command(host, server, fmt.Sprintf("--name=m%d", host), fmt.Sprintf("--data-dir=%s/%d-%d", flag.Arg(0), index, host),
			"--log-level=error", "--peer-auto-tls", "--initial-cluster="+strings.Join(peers, ","),
			"--listen-client-urls="+clientURL, "--advertise-client-urls="+clientURL,
			"--listen-peer-urls="+peerURL(host), "--initial-advertise-peer-urls="+peerURL(host))
		command.Stderr = os.Stderr
		must(0, command.Start())
		clients = append(clients, must(etcd.New(etcd.Config{Endpoints: []string{clientURL}, Logger: zap.NewNop()})))
	}
	starting, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, client := range clients {
		must(client.Get(starting, "ready"))
	}
	return clients
}

func (s store) leader() (member int, term uint64) {
	for member, client := range s {
		if status := must(client.Status(ctx, client.Endpoints()[0])); status.Leader == status.Header.MemberId {
			return member, status.RaftTerm
		}
	}
	log.Fatal("a cluster has no leader; the machine may be overloaded")
	return
}

// take sends each kind of request once.
func (s samples) take(client *etcd.Client) {
	value := make([]byte, 256)
	rand.Read(value)
	timed := func(name string, request func()) {
		began := time.Now()
		request()
		s[name] = append(s[name], float64(time.Since(began).Microseconds())/1000)
	}
	var lease etcd.LeaseID
	timed("put", func() { must(client.Put(ctx, "key", string(value))) })
	timed("get", func() { must(client.Get(ctx, "key")) })
	timed("grant", func() { lease = must(client.Grant(ctx, 60)).ID })
	timed("revoke", func() { must(client.Revoke(ctx, lease)) })
}

func (s samples) medians() map[string]float64 {
	medians := map[string]float64{}
	for name, all := range s {
		slices.Sort(all)
		medians[name] = all[len(all)/2]
	}
	return medians
}

// measure uses the member that comes `offset` places after the leader.
func measure(stores []store, offset int) (medians []map[string]float64, count int) {
	var clients []*etcd.Client
	var terms []uint64
	var taken []samples
	for _, s := range stores {
		leader, term := s.leader()
		clients, terms, taken = append(clients, s[(leader+offset)%len(s)]), append(terms, term), append(taken, samples{})
	}
	// In a turn of several rounds, few requests meet what the other cluster's followers still have to do.
	for end := time.Now().Add(*duration / 2); time.Now().Before(end); {
		for index, client := range clients {
			for range 5 {
				taken[index].take(client)
			}
		}
	}
	for index, s := range stores {
		if _, term := s.leader(); term != terms[index] {
			log.Fatal("a leader has changed during the measurement; the machine may be overloaded")
		}
		medians = append(medians, taken[index].medians())
	}
	return medians, len(taken[0]["put"])
}

func main() {
	flag.Parse()
	time.AfterFunc(4**duration+3*time.Minute, func() { log.Fatal("a request has not been answered") })
	n := newNetwork(*size, 0)
	var stores []store
	for index, server := range flag.Args()[1:] {
		stores = append(stores, start(n, index, server))
	}
	var rows []row
	for _, rttMs := range []float64{0, 0.5, 2, 30} {
		for host := range *size {
			n.toAll(host, fault{delay: time.Duration(rttMs / 2 * float64(time.Millisecond))})
		}
		for offset, through := range []string{"leader", "follower"} {
			// The pass without a delay is the warm-up.
			if medians, count := measure(stores, offset); rttMs > 0 {
				rows = append(rows, row{rttMs, through, medians, count})
			}
		}
	}
	json.NewEncoder(os.Stdout).Encode(rows)
}
