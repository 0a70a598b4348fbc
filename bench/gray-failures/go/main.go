// What clients of the official Go library experience while one member or link is faulty. ../main.ts runs it.
//
//	gray-failures [flags] SERVER[,SERVER...] DIRECTORY SCENARIO      in empty network and process namespaces, as root
//
// SERVER is the executable of all members, or of each.
// It prints one line of JSON, with a summary for each kind of client: "balanced" ones know all endpoints, as with an external cluster;
// "victim" and "others" know one member each, as kubeadm's API servers do.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"sync"
	"time"
)

var (
	size     = flag.Int("members", 3, "size of the cluster")
	rtt      = flag.Duration("rtt", 2*time.Millisecond, "round trip between any two hosts")
	warmUp   = flag.Duration("warm-up", 10*time.Second, "load before the fault")
	duration = flag.Duration("fault", 30*time.Second, "length of the fault; the load continues for half as long after it")
	library  = flag.String("library", "", "path of library-clients.ts; adds the kind \"library\"")
	gateway  = flag.String("gateway", "", "executable of a TCP gateway; adds the kind \"gateway\"")
	ctl      = flag.String("ctl", "", "executable of quoratectl; adds its diagnosis of the fault")
	proxy    = flag.String("proxy", "", "executable of a gRPC proxy; adds the kind \"proxied\"")
	s3Socket = flag.String("s3-socket", "", "Unix socket of an S3 server; the members get a witness there, on the clients' host")
	bucket   = flag.String("witness", "", "URL of that witness")
	planJSON = flag.String("plan", "", "faults and clients from ../draw-plan.ts, in place of a scenario; -library and -proxy then serve those clients")
)

var witnessLink s3Link

func main() {
	flag.Parse()
	if *planJSON != "" {
		runPlan()
		return
	}
	chosen, isKnown := scenarios[flag.Arg(2)]
	if !isKnown {
		log.Fatal("no such scenario: ", flag.Arg(2))
	}
	if *s3Socket != "" {
		memberEnvironment = witnessLink.environment(address(*size) + ":9000")
	}
	c, endpoints := startCluster()
	if *s3Socket != "" {
		witnessLink.listen(*s3Socket)
		addWitness(endpoints[0], *bucket)
	}
	var balanced []*client
	for range 4 {
		balanced = append(balanced, connect(endpoints...))
	}
	kinds := map[string][]*client{"balanced": balanced}
	if *library != "" {
		kinds["library"] = startLibraryClients(*library, 2, endpoints)
	}
	if *proxy != "" {
		kinds["proxied"] = c.startProxy("127.0.0.1:23790", endpoints, *proxy, "grpc-proxy", "start", "--data-dir="+flag.Arg(1)+"/proxy")
	}
	if *gateway != "" {
		const address = "127.0.0.1:23791"
		kinds["gateway"] = c.startProxy(address, endpoints, *gateway, "gateway", "start")
		// Each keeps to one member, so it takes several to meet the victim.
		for range *size {
			kinds["gateway"] = append(kinds["gateway"], connect(address))
		}
	}
	all := slices.Concat(c.pinned, balanced, kinds["library"], kinds["proxied"], kinds["gateway"])
	load, endLoad := context.WithCancel(context.Background())
	var pending sync.WaitGroup
	for index, client := range all {
		if client.Client != nil {
			go client.watchAsCache()
			go client.watchPlain()
			go client.holdLease()
		}
		pending.Go(func() { client.send(load, fmt.Sprint("/client/", index), &pending) })
		time.Sleep(2 * interval / time.Duration(len(all)))
	}
	time.Sleep(*warmUp)

	term := c.findLeader()
	victim := c.leader
	if !chosen.strikesLeader {
		victim = (victim + 1) % *size
	}
	began := time.Now()
	chosen.strike(c, victim)
	result := map[string]any{}
	if *ctl != "" {
		time.Sleep(time.Until(began.Add(*duration - 5*time.Second)))
		result["diagnosis"] = c.diagnose(endpoints, victim)
	}
	time.Sleep(time.Until(began.Add(*duration)))
	for member := range c.members {
		c.toAll(member, fault{})
	}
	witnessLink.set(s3Well)
	healed := time.Now()
	time.Sleep(*duration / 2)
	endLoad()
	pending.Wait()
	time.Sleep(200 * time.Millisecond)

	lastTerm := c.findLeader()
	if term == 0 || lastTerm < term {
		log.Fatal("the members did not report their term in time; the machine may be overloaded")
	}
	elections := lastTerm - term
	history.Lock()
	kinds["victim"] = c.pinned[victim : victim+1]
	for member, client := range c.pinned {
		if isRunning := c.members[member].ProcessState == nil; isRunning && member != victim {
			kinds["others"] = append(kinds["others"], client)
		}
	}
	result["elections"], result["wrong"] = elections, history.wrong
	for kind, clients := range kinds {
		result[kind] = summarize(clients, began, healed)
	}
	json.NewEncoder(os.Stdout).Encode(result)
}
