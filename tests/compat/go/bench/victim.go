package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	lockKey, stateKey = "victim/lock", "victim/state"
	lockSeconds       = 5
	requestTimeout    = 5 * time.Second
	recoveryTimeout   = 30 * time.Second
)

// Acts as an elected controller: it holds a lock on a lease, reads it, and writes and watches its state,
// -rate times a second and open-loop. It prints a line when it begins, and ends when its input closes.
func victim(ctx context.Context) any {
	client := checked(dial(ctx))
	lease := checked(client.Grant(ctx, lockSeconds)).ID
	renewals := checked(client.KeepAlive(ctx, lease))
	locked := checked(client.Put(ctx, lockKey, *name, clientv3.WithLease(lease))).Header
	holdsLock := clientv3.Compare(clientv3.LeaseValue(lockKey), "=", lease)

	var reads, writes, events recorder
	start := time.Now()
	changes := client.Watch(ctx, stateKey, clientv3.WithCreatedNotify())
	<-changes
	go func() {
		for change := range changes {
			for _, event := range change.Events {
				events.record(start.Add(time.Duration(checked(strconv.Atoi(string(event.Kv.Value))))), nil)
			}
		}
	}()

	var running sync.WaitGroup
	send := func(into *recorder, op clientv3.Op) {
		began := time.Now()
		running.Go(func() {
			limited, cancel := context.WithTimeout(ctx, requestTimeout)
			defer cancel()
			response, err := client.Do(limited, op)
			if err == nil && op.IsTxn() && !response.Txn().Succeeded {
				err = fmt.Errorf("%s has expired", lockKey)
			}
			into.record(began, err)
		})
	}
	measuring, stop := context.WithCancel(ctx)
	go func() {
		defer stop()
		checked(io.ReadAll(os.Stdin))
	}()
	fmt.Println(`"ready"`)
	for ticks := time.Tick(time.Second / time.Duration(*rate)); measuring.Err() == nil; <-ticks {
		update := clientv3.OpPut(stateKey, strconv.Itoa(int(time.Since(start))))
		send(&writes, clientv3.OpTxn([]clientv3.Cmp{holdsLock}, []clientv3.Op{update}, nil))
		send(&reads, clientv3.OpGet(lockKey))
	}
	running.Wait()

	recovering, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	lock := checked(client.Get(recovering, lockKey))
	written := writes.summary()
	missing := func() int { return max(0, written.Count-written.Failed-events.summary().Count) }
	for missing() > 0 && recovering.Err() == nil {
		time.Sleep(20 * time.Millisecond)
	}
	return map[string]any{
		"reads": reads.summary(), "writes": written, "events": events.summary(), "missingEvents": missing(),
		"isLeaseKept": lock.Count == 1 && isRenewing(renewals), "elections": lock.Header.RaftTerm - locked.RaftTerm,
	}
}

// The client closes the channel after a whole TTL without a renewal. Its application then steps down, even if the lease still exists.
func isRenewing(renewals <-chan *clientv3.LeaseKeepAliveResponse) bool {
	for {
		select {
		case _, isOpen := <-renewals:
			if !isOpen {
				return false
			}
		default:
			return true
		}
	}
}
