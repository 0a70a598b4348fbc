package main

import (
	"context"
	"errors"
	"fmt"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/leasing"
	"go.etcd.io/etcd/client/v3/mirror"
	"go.etcd.io/etcd/client/v3/namespace"
	"go.etcd.io/etcd/client/v3/ordering"
)

// A session whose lease is revoked ends, and its mutex can be had by another.
func (p *program) sessionLost(ctx context.Context) error {
	first, second, err := p.sessions(ctx)
	if err != nil {
		return err
	}
	defer second.Close()
	if err := concurrency.NewMutex(first, p.prefix+"lost").Lock(ctx); err != nil {
		return err
	}
	if _, err := p.client.Revoke(ctx, first.Lease()); err != nil {
		return err
	}
	select {
	case <-first.Done():
	case <-ctx.Done():
		return errors.New("the session did not notice that its lease is gone")
	}
	return concurrency.NewMutex(second, p.prefix+"lost").Lock(ctx)
}

// Transactions that run at the same time move a sum to and fro, and lose nothing of it.
func (p *program) stm(ctx context.Context) error {
	keys := []string{p.prefix + "stm/a", p.prefix + "stm/b"}
	for _, key := range keys {
		if _, err := p.client.Put(ctx, key, "10"); err != nil {
			return err
		}
	}
	failures := make(chan error, 4)
	var all sync.WaitGroup
	for worker := range 4 {
		all.Go(func() {
			from, to := keys[worker%2], keys[(worker+1)%2]
			_, err := concurrency.NewSTM(p.client, func(stm concurrency.STM) error {
				var source, target int
				fmt.Sscan(stm.Get(from), &source)
				fmt.Sscan(stm.Get(to), &target)
				stm.Put(from, fmt.Sprint(source-worker))
				stm.Put(to, fmt.Sprint(target+worker))
				return nil
			}, concurrency.WithAbortContext(ctx))
			failures <- err
		})
	}
	all.Wait()
	close(failures)
	for err := range failures {
		if err != nil {
			return err
		}
	}
	// Workers 1 and 3 moved four from b to a, workers 0 and 2 two from a to b.
	return errors.Join(expectValue(ctx, p.client, keys[0], "12"), expectValue(ctx, p.client, keys[1], "8"))
}

func (p *program) mirror(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	prefix := p.prefix + "mirror/"
	for at := range 5 {
		if _, err := p.client.Put(ctx, fmt.Sprint(prefix, at), fmt.Sprint(at)); err != nil {
			return err
		}
	}
	syncer := mirror.NewSyncer(p.client, prefix, 0)
	responses, failures := syncer.SyncBase(ctx)
	copied := 0
	for response := range responses {
		copied += len(response.Kvs)
	}
	if err := <-failures; err != nil {
		return err
	}
	if err := expect(copied, 5); err != nil {
		return err
	}
	updates := syncer.SyncUpdates(ctx)
	if _, err := p.client.Delete(ctx, prefix+"0"); err != nil {
		return err
	}
	update := <-updates
	if err := update.Err(); err != nil {
		return err
	}
	return expect(len(update.Events) == 1 && update.Events[0].Type == clientv3.EventTypeDelete, true)
}

func (p *program) namespace(ctx context.Context) error {
	prefix := p.prefix + "namespace/"
	kv := namespace.NewKV(p.client, prefix)
	watcher := namespace.NewWatcher(clientv3.NewWatcher(p.client), prefix) // its Close ends the one that it is given
	defer watcher.Close()
	put, err := kv.Put(ctx, "a", "1")
	if err != nil {
		return err
	}
	response := <-watcher.Watch(ctx, "a", clientv3.WithRev(put.Header.Revision))
	if err := response.Err(); err != nil {
		return err
	}
	return errors.Join(
		expect(string(response.Events[0].Kv.Key), "a"),
		expectValue(ctx, kv, "a", "1"),
		expectValue(ctx, p.client, prefix+"a", "1"),
	)
}

// No answer may be older than one that was seen before, whichever member gives it.
func (p *program) ordering(ctx context.Context) error {
	config := p.config
	client, err := clientv3.New(config)
	if err != nil {
		return err
	}
	defer client.Close()
	kv := ordering.NewKV(client.KV, ordering.NewOrderViolationSwitchEndpointClosure(client))
	last := int64(0)
	for at := range 30 {
		if _, err := kv.Put(ctx, p.prefix+"ordering", fmt.Sprint(at)); err != nil {
			return err
		}
		response, err := kv.Get(ctx, p.prefix+"ordering", clientv3.WithSerializable())
		if errors.Is(err, ordering.ErrNoGreaterRev) {
			continue // every member was behind: said, not hidden
		}
		if err != nil {
			return err
		}
		if response.Header.Revision < last {
			return fmt.Errorf("revision %d after %d", response.Header.Revision, last)
		}
		last = response.Header.Revision
	}
	return expect(last > 0, true)
}

// One client keeps a key in its cache; a put of another one takes it out of there.
func (p *program) leasing(ctx context.Context) error {
	prefix := p.prefix + "leasing/"
	first, closeFirst, err := leasing.NewKV(p.client, prefix)
	if err != nil {
		return err
	}
	defer closeFirst()
	second, closeSecond, err := leasing.NewKV(p.client, prefix)
	if err != nil {
		return err
	}
	defer closeSecond()
	key := p.prefix + "leased"
	if _, err := first.Put(ctx, key, "1"); err != nil {
		return err
	}
	for range 2 { // the second answer comes out of the cache
		if err := expectValue(ctx, first, key, "1"); err != nil {
			return err
		}
	}
	if _, err := second.Put(ctx, key, "2"); err != nil {
		return err
	}
	return errors.Join(expectValue(ctx, first, key, "2"), expectValue(ctx, second, key, "2"))
}
