// Records what Go clients do while links fail, and prints it as JSON. main.ts builds this with the benchmark's network.go.
//
//	gray-histories [flags] DIRECTORY SERVER...      in empty network and process namespaces, as root
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"math/rand"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

var (
	seed   = flag.Int64("seed", 1, "selects the order and the lengths of the faults")
	origin = flag.String("etcd", "", "the cluster begins with this executable, and members with another one then migrate")
)

func (c *cluster) faults(leader int) []func() {
	cut := fault{loss: 1}
	next, last := (leader+1)%3, (leader+2)%3
	return []func(){
		func() { c.toPeers(leader, cut) },
		func() { c.toPeers(next, cut) },
		func() { c.between(leader, next, cut) },
		func() { c.set(next, leader, cut); c.set(last, leader, cut) },
		func() { c.set(leader, next, cut); c.set(leader, last, cut) },
		func() { c.toPeers(leader, fault{largestPacket: 1400}) },
		func() { c.toPeers(leader, fault{loss: 0.25}) },
		// Forwarded writes reach the old leader after its term.
		func() { c.set(next, leader, fault{delay: 1500 * time.Millisecond}); c.between(leader, last, cut) },
	}
}

func main() {
	flag.Parse()
	servers := flag.Args()[1:]
	c := &cluster{network: newNetwork(len(servers), time.Millisecond), members: make([]*exec.Cmd, len(servers))}
	var endpoints []string
	for member, server := range servers {
		if *origin != "" {
			server = *origin
		}
		c.start(member, server)
		endpoints = append(endpoints, clientURL(member))
		c.pinned = append(c.pinned, connect(clientURL(member)))
	}
	c.settle()
	for member, server := range servers {
		if *origin != "" && server != *origin {
			c.members[member].Process.Signal(syscall.SIGTERM)
			c.members[member].Wait()
			c.start(member, server, "--migrate-from-etcd")
			c.settle()
		}
	}

	recorded := &recorder{}
	var pending sync.WaitGroup
	clients := append([]*etcd.Client{connect(endpoints...), connect(endpoints...)}, c.pinned...)
	// Each fault happens once under the first member and once under the last, which may run another program.
	random := rand.New(rand.NewSource(*seed))
	for _, round := range random.Perm(2 * len(c.faults(0))) {
		leader := round % 2 * (len(servers) - 1)
		c.appoint(leader)
		load, endLoad := context.WithCancel(context.Background())
		for _, client := range clients {
			pending.Go(func() { recorded.send(load, client, &pending) })
		}
		time.Sleep(time.Second)
		log.Printf("fault %d under m%d", round/2, leader)
		c.faults(leader)[round/2]()
		time.Sleep(time.Duration(1500+random.Intn(3000)) * time.Millisecond)
		for member := range c.members {
			c.toPeers(member, fault{})
		}
		healed := time.Now()
		// The load pauses between faults, so that a run ends however slow the machine is.
		time.AfterFunc(time.Second, endLoad)
		c.settle()
		log.Printf("all serve %.1f s after its end", time.Since(healed).Seconds())
	}
	pending.Wait()

	last := c.settle()
	var histories [][]keyState
	for _, client := range c.pinned {
		histories = append(histories, readHistory(client, last))
	}
	must(0, json.NewEncoder(os.Stdout).Encode(map[string]any{"requests": recorded.requests, "histories": histories, "redirects": redirects.Load()}))
}
