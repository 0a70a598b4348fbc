package main

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"sync"
)

// A report is one line of library-clients.ts.
type report struct {
	Kind, Error string
	Client, ID  int
	Revision    int64
}

// startLibraryClients runs clients of the TypeScript library in one child process. They are measured here, like all others.
func startLibraryClients(script string, count int, arguments []string) (clients []*client) {
	command := exec.Command("node", append([]string{script}, arguments...)...)
	command.Stderr = os.Stderr
	input, output := json.NewEncoder(must(command.StdinPipe())), json.NewDecoder(must(command.StdoutPipe()))
	must(0, command.Start())
	var lock sync.Mutex
	var waiting []chan report
	ask := func(kind string, index int, key string) (int64, error) {
		done := make(chan report, 1)
		lock.Lock()
		must(0, input.Encode(map[string]any{"kind": kind, "client": index, "id": len(waiting), "key": key}))
		waiting = append(waiting, done)
		lock.Unlock()
		response := <-done
		if response.Error != "" {
			return 0, errors.New(response.Error)
		}
		return response.Revision, nil
	}
	for index := range count {
		clients = append(clients, newClient(func(key string, isPut bool) (int64, error) {
			return ask(map[bool]string{true: "put", false: "get"}[isPut], index, key)
		}))
	}
	go func() {
		for {
			var r report
			must(0, output.Decode(&r))
			switch r.Kind {
			case "event":
				clients[r.Client].watched.saw(r.Revision)
			case "lease-lost":
				clients[r.Client].loseLease()
			default:
				lock.Lock()
				waiting[r.ID] <- r
				lock.Unlock()
			}
		}
	}()
	for index := range count {
		must(ask("open", index, ""))
	}
	return clients
}
