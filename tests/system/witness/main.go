// Records what Go clients do while two members and their witness fail, and prints it as JSON. histories.ts builds and runs it.
//
//	witness-histories [flags] DIRECTORY SERVER      in empty network, mount and process namespaces, as root
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"os"
	"regexp"
	"sync"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

var (
	seed     = flag.Int64("seed", 1, "selects the order of the rounds, their leaders and the random faults")
	s3Socket = flag.String("s3-socket", "", "Unix socket of an S3 server; without it, the witness is a directory")
	bucket   = flag.String("witness", "", "URL of the witness on that server")
	only     = flag.String("rounds", "", "a regular expression that selects rounds by name")
	passes   = flag.Int("passes", 1, "how often each round runs")
)

func main() {
	flag.Parse()
	log.SetFlags(log.Ltime | log.Lmicroseconds | log.LUTC)
	p := startPair()
	var names []string
	for range *passes {
		for _, index := range p.random.Perm(len(rounds)) {
			if r := rounds[index]; regexp.MustCompile(*only).MatchString(r.name) && (*s3Socket != "" || !r.needsS3) {
				p.play(r)
				names = append(names, r.name)
			}
		}
	}

	last := p.settle()
	var histories [][]keyState
	for _, client := range p.pinned {
		histories = append(histories, readHistory(client, last))
	}
	must(0, json.NewEncoder(os.Stdout).Encode(map[string]any{"requests": p.recorded.requests, "histories": histories, "redirects": redirects.Load(),
		"rounds": names, "claims": p.claims, "records": p.status(0).Record.Number}))
}

// play runs one round under load, from a redundant cluster back to one. Each has new clients, which have no backoff yet.
func (p *pair) play(r round) {
	began, leader := time.Now(), p.random.Intn(2)
	p.appoint(leader)
	p.awaitRedundancy()
	load, endLoad := context.WithCancel(context.Background())
	var pending sync.WaitGroup
	for _, client := range []*etcd.Client{connect(clientURL(0), clientURL(1)), connectEagerly(0), connectEagerly(1)} {
		defer client.Close()
		pending.Go(func() { p.recorded.send(load, client, &pending) })
	}
	time.Sleep(time.Duration(300+p.random.Intn(300)) * time.Millisecond)
	log.Printf("%s, under m%d", r.name, leader)
	r.strike(p, leader, 1-leader)
	log.Print("  healing")
	healed := time.Now()
	p.heal()
	endLoad()
	pending.Wait()
	// A leader delays its release for longer after each failure in a row. A restart keeps the next round short.
	if time.Since(healed) > 5*time.Second {
		p.powerOff([]int{0, 1})
		p.heal()
	}
	log.Printf("  done in %.1f s", time.Since(began).Seconds())
}
