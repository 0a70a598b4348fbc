// The data of a store, which is the same on both sides.
package main

import (
	"fmt"
	"math/rand/v2"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const dataPrefix, dataEnd = "/data/", "/data0"
const putsPerTxn, fillers = 100, 4

// keyAt spreads the keys evenly over a hundred groups, in ascending order.
func keyAt(index int) string {
	return fmt.Sprintf("%sgroup-%03d/item-%08d", dataPrefix, index*100 / *keys, index)
}

// valueAt returns JSON settings of about -value-bytes, which differ for each index.
func valueAt(index int) string {
	random := rand.New(rand.NewPCG(1, uint64(index)))
	words := []string{"enabled", "disabled", "eu-central", "us-east", "round-robin"}
	value := fmt.Appendf(nil, `{"id":%d`, index)
	for field := 0; len(value) < *valueBytes-10; field++ {
		if random.IntN(3) == 0 {
			value = fmt.Appendf(value, `,"option-%d":%d`, field, random.Int32())
		} else {
			value = fmt.Appendf(value, `,"option-%d":%q`, field, words[random.IntN(len(words))])
		}
	}
	return string(append(value, '}'))
}

// randomRange returns the bounds of -span stored keys. A single key has no end.
func randomRange() (key, end string) {
	first := rand.IntN(*keys - *span + 1)
	if *span == 1 {
		return keyAt(first), ""
	}
	return keyAt(first), keyAt(first + *span)
}

// randomWrites returns a source of puts to 10,000 keys beside the stored data.
func randomWrites() func() (key, value string) {
	values := make([]string, 100)
	for index := range values {
		values[index] = valueAt(index)
	}
	return func() (string, string) {
		return fmt.Sprintf("/written/%04d", rand.IntN(10_000)), values[rand.IntN(len(values))]
	}
}

func fill() float64 {
	client := dial()
	return float64(*keys) / timed(func() {
		inParallel(fillers, func(filler int) {
			for first := filler * putsPerTxn; first < *keys; first += fillers * putsPerTxn {
				var puts []clientv3.Op
				for index := first; index < min(first+putsPerTxn, *keys); index++ {
					puts = append(puts, clientv3.OpPut(keyAt(index), valueAt(index)))
				}
				result(client.Txn(ctx).Then(puts...).Commit())
			}
		})
	})
}

// enableAuth creates root and a user "tenant" with -permissions prefixes, of which two hold the keys of the loads.
func enableAuth() float64 {
	client := dial()
	prefixes := []string{dataPrefix, "/written/"}
	for len(prefixes) < *permissions {
		prefixes = append(prefixes, fmt.Sprintf("/%c-tenant-%04d/", 'a'+len(prefixes)%26, len(prefixes)))
	}
	for _, name := range []string{"root", "tenant"} {
		result(client.RoleAdd(ctx, name))
		result(client.UserAdd(ctx, name, "secret"))
		result(client.UserGrantRole(ctx, name, name))
	}
	elapsed := timed(func() {
		for _, prefix := range prefixes {
			end, access := clientv3.GetPrefixRangeEnd(prefix), clientv3.PermissionType(clientv3.PermReadWrite)
			result(client.RoleGrantPermission(ctx, "tenant", prefix, end, access))
		}
	})
	result(client.AuthEnable(ctx))
	return float64(len(prefixes)) / elapsed
}
