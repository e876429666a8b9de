// Benchmarks real etcd's WAL, MVCC store and bbolt for `cargo xtask bench etcd`, with the same keys,
// values and batches as crates/dev/bench. Nothing is synced, and files go to a RAM disk if there is one.
//
//	quorarium-peer-etcd [--filter WORD] [--budget-ms N]
//
// Times are the CPU time of all threads, including the garbage collector.
package main

import (
	"bytes"
	"encoding/binary"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"sort"
	"strings"
	"syscall"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/lease"
	"go.etcd.io/etcd/mvcc"
	"go.etcd.io/etcd/mvcc/backend"
	"go.etcd.io/etcd/raft/raftpb"
	"go.etcd.io/etcd/wal"
	"go.etcd.io/etcd/wal/walpb"
	"go.uber.org/zap"
)

var (
	filter   = flag.String("filter", "", "only cases with this in their names")
	budgetMs = flag.Float64("budget-ms", 60, "milliseconds of measured time for a case")
	folder   string
)

func main() {
	flag.Parse()
	var err error
	folder, err = os.MkdirTemp("/dev/shm", "quorarium-peer-etcd-")
	if err != nil {
		folder, err = os.MkdirTemp("", "quorarium-peer-etcd-")
	}
	check(err)
	defer os.RemoveAll(folder)
	for _, size := range []int{100, 1000} {
		for _, batch := range []int{1, 10, 100, 1000} {
			encode(size, batch)
		}
	}
	for _, size := range []int{100, 1000} {
		read(size)
	}
	put("mvcc/put", false)
	put("mvcc/update", true)
	ranges()
	restore()
	for _, count := range []int{1000, 10000} {
		commit(count)
	}
}

func isAsked(name string) bool { return strings.Contains(name, *filter) }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// spent returns the CPU time of this process in nanoseconds.
func spent() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano() + usage.Stime.Nano())
}

// blocks times repeated calls of run and prints a result line in the format of crates/dev/bench. prepare is not timed.
func blocks(name string, operations int, prepare, run func()) {
	begin := time.Now()
	for time.Since(begin) < 30*time.Millisecond {
		prepare()
		run()
	}
	var times []float64
	var total, allocations float64
	var before, after runtime.MemStats
	for len(times) < 3 || total < *budgetMs*1e6 {
		prepare()
		runtime.ReadMemStats(&before)
		start := spent()
		run()
		took := spent() - start
		runtime.ReadMemStats(&after)
		allocations += float64(after.Mallocs - before.Mallocs)
		times, total = append(times, took), total+took
	}
	sort.Float64s(times)
	each, all := float64(operations), operations*len(times)
	fmt.Printf("%s\t%v\t%v\t%v\t%d\t-\n",
		name, times[len(times)/2]/each, times[0]/each, allocations/float64(all), all)
}

// place returns the path for a file, after deleting anything that is there.
func place(name string) string {
	path := filepath.Join(folder, name)
	check(os.RemoveAll(path))
	return path
}

func entries(size, count int) []raftpb.Entry {
	data := bytes.Repeat([]byte("e"), size)
	made := make([]raftpb.Entry, count)
	for i := range made {
		made[i] = raftpb.Entry{Term: 3, Index: uint64(100000 + i), Data: data}
	}
	return made
}

func newLog() (*wal.WAL, string) {
	path := place("wal")
	log, err := wal.Create(zap.NewNop(), path, []byte("\x08\x01\x10\x02"))
	check(err)
	log.SetUnsafeNoFsync()
	return log, path
}

func encode(size, batch int) {
	name := fmt.Sprintf("wal/encode/%dB/batch-%d", size, batch)
	if !isAsked(name) {
		return
	}
	log, _ := newLog()
	some, batches := entries(size, batch), 1000/batch
	blocks(name, batches*batch, func() {}, func() {
		for number := 0; number < batches; number++ {
			state := raftpb.HardState{Term: 3, Vote: 1, Commit: uint64(100000 + number)}
			check(log.Save(state, some))
		}
	})
	check(log.Close())
}

func read(size int) {
	name := fmt.Sprintf("wal/read/%dB/byte", size)
	if !isAsked(name) {
		return
	}
	log, path := newLog()
	count := (8 << 20) / (size + 20)
	all := entries(size, count)
	for i := range all {
		all[i].Index = uint64(i + 1)
	}
	check(log.Save(raftpb.HardState{Term: 3, Vote: 1, Commit: uint64(count)}, all))
	check(log.Close())
	blocks(name, 8<<20, func() {}, func() {
		log, err := wal.OpenForRead(zap.NewNop(), path, walpb.Snapshot{})
		check(err)
		_, _, found, err := log.ReadAll()
		check(err)
		if len(found) != count {
			panic("entries are missing")
		}
	})
}

type noIndex struct{}

func (noIndex) ConsistentIndex() uint64 { return 0 }

// store is an MVCC store that commits its batch only on request.
type store struct {
	mvcc.WriteView
	mvcc.ReadView
	commit, close func()
}

func newBackend() backend.Backend {
	config := backend.DefaultBackendConfig()
	config.Path, config.UnsafeNoFsync = place("db"), true
	config.BatchInterval, config.BatchLimit = time.Hour, math.MaxInt32
	return backend.New(config)
}

func open(on backend.Backend) store {
	made := mvcc.NewStore(zap.NewNop(), on, &lease.FakeLessor{}, noIndex{}, mvcc.StoreConfig{})
	return store{made, made, made.Commit, func() { check(made.Close()) }}
}

const (
	keyCount = 10000
	batch    = 1000
)

var value = bytes.Repeat([]byte("v"), 100)

// keys returns keys that are spread evenly over the key space.
func keys() [][]byte {
	made := make([][]byte, keyCount)
	for i := range made {
		made[i] = []byte(fmt.Sprintf("user/%016x/%032d", uint64(i)*0x9e3779b97f4a7c15, i))
	}
	return made
}

func putAll(in store, keys [][]byte) {
	for _, key := range keys {
		in.Put(key, value, lease.NoLease)
	}
}

// put measures puts, with and without a commit after every thousand.
func put(name string, isUpdate bool) {
	for _, name := range []string{name, name + "/committed"} {
		if !isAsked(name) {
			continue
		}
		all, done, isCommitted := keys(), keyCount, strings.HasSuffix(name, "committed")
		var on backend.Backend
		var in store
		closeAll := func() {
			if on != nil {
				in.close()
				check(on.Close())
			}
		}
		blocks(name, batch, func() {
			if done < keyCount {
				if !isCommitted {
					in.commit()
				}
				return
			}
			closeAll()
			on = newBackend()
			in, done = open(on), 0
			if isUpdate {
				putAll(in, all)
				in.commit()
			}
		}, func() {
			putAll(in, all[done:done+batch])
			if isCommitted {
				in.commit()
			}
			done += batch
		})
		closeAll()
	}
}

func ranges() {
	if !isAsked("mvcc/range/one-key") && !isAsked("mvcc/range/100-keys") {
		return
	}
	on := newBackend()
	in, all := open(on), keys()
	putAll(in, all)
	// Every read copies the last batch's buffer. A second commit empties that buffer.
	in.commit()
	in.commit()
	sort.Slice(all, func(i, j int) bool { return bytes.Compare(all[i], all[j]) < 0 })
	measure := func(name string, step, wide int) {
		if !isAsked(name) {
			return
		}
		count := (keyCount - wide + step - 1) / step
		blocks(name, count, func() {}, func() {
			for from := 0; from < keyCount-wide; from += step {
				var end []byte
				if wide > 0 {
					end = all[from+wide]
				}
				found, err := in.Range(all[from], end, mvcc.RangeOptions{})
				check(err)
				if len(found.KVs) != wide && wide > 0 {
					panic("keys are missing")
				}
			}
		})
	}
	measure("mvcc/range/one-key", 37, 0)
	measure("mvcc/range/100-keys", 997, 100)
	in.close()
	check(on.Close())
}

// restore loads 10,000 keys with ten revisions each. One revision counts as one operation.
func restore() {
	const name = "mvcc/restore"
	if !isAsked(name) {
		return
	}
	on := newBackend()
	in := open(on)
	for i := 0; i < 10; i++ {
		putAll(in, keys())
		in.commit()
	}
	blocks(name, keyCount*10, func() { in.close() }, func() { in = open(on) })
	in.close()
	check(on.Close())
}

// commit measures plain bbolt commits of sorted keys, in a database of up to twenty batches.
func commit(count int) {
	name := fmt.Sprintf("bolt/commit/%d-keys", count)
	if !isAsked(name) {
		return
	}
	var db *bolt.DB
	var next [][]byte
	done := 0
	closeIt := func() {
		if db != nil {
			check(db.Close())
		}
	}
	blocks(name, count, func() {
		if done%20 == 0 {
			closeIt()
			var err error
			db, err = bolt.Open(place("bolt"), 0600, &bolt.Options{NoSync: true, NoGrowSync: true})
			check(err)
		}
		next = next[:0]
		for i := done * count; i < (done+1)*count; i++ {
			key := make([]byte, 17)
			binary.BigEndian.PutUint64(key, uint64(i))
			key[8] = '_'
			next = append(next, key)
		}
		done = (done + 1) % 20
	}, func() {
		check(db.Update(func(tx *bolt.Tx) error {
			bucket, err := tx.CreateBucketIfNotExists([]byte("key"))
			check(err)
			bucket.FillPercent = 0.9
			for _, key := range next {
				check(bucket.Put(key, value))
			}
			return nil
		}))
	})
	closeIt()
}
