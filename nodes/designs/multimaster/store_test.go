package multimaster

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"faultlab/nodes/wire"
)

func TestSplitRebuildsOneBlockAndSearchesSpanBlocks(t *testing.T) {
	const keys = 6 * blockKeys
	random, all := rand.New(rand.NewPCG(1, 1)), map[string]int64{}
	low, high := newStore(), newStore()
	for _, i := range random.Perm(keys) {
		all[numbered(i)] = random.Int64N(2000) - 1000
		low.run(writes(i, 1, all[numbered(i)]), false)
	}
	for range 20 {
		first := random.IntN(keys / 2)
		op := Op{F: Find, Key: numbered(first), To: numbered(first + keys/2), Low: -20, High: 20, Skip: 50, Limit: 150}
		if got, _ := low.run([]Op{op}, true); !reflect.DeepEqual(got[0].Rows, scan(all, op)) {
			t.Fatalf("%+v found %v", op, got)
		}
	}
	before, at := slices.Clone(low.blocks), numbered(keys/3)
	low.split(at, high)
	none := &sessionTable{table: newTable[session]()}
	checkData(savedRange{To: at}, low, none)
	checkData(savedRange{From: at}, high, none)
	after := slices.Concat(low.blocks, high.blocks)
	rebuilt := slices.DeleteFunc(before, func(b *block) bool { return slices.Contains(after, b) })
	if len(rebuilt) != 1 || rebuilt[0].keys > 2*blockKeys || low.keys+high.keys != keys {
		t.Errorf("%d blocks were rebuilt, and the halves have %d and %d keys", len(rebuilt), low.keys, high.keys)
	}
}

func TestFrozenStateIgnoresLaterEntries(t *testing.T) {
	env := newPaper()
	m := newReplica(env)
	s := &script{chance: rand.New(rand.NewPCG(3, 3)), sessions: make([]uint64, 3)}
	for index := uint64(2); index < 2000; {
		want, write := m.group.Save(nil), m.group.Freeze(nil)
		for end := index + 50; index < end; index++ {
			apply(env, m, index, s.next(m))
		}
		var got bytes.Buffer
		write(&got)
		if !bytes.Equal(got.Bytes(), want) {
			t.Fatalf("an entry before %d has changed the frozen state", index)
		}
	}
}

func TestSnapshotChecksLargeRange(t *testing.T) {
	m := newReplica(newPaper())
	m.write(writes(0, manyKeys, 1), 1, true)
	m.store.blocks[0].index.DeleteMin()
	write := m.group.Freeze(nil)
	defer func() {
		if recover() == nil {
			t.Error("an incomplete index broke no invariant")
		}
	}()
	write(new(bytes.Buffer))
}

func TestAppendRarelyCopiesList(t *testing.T) {
	s, arrays := newStore(), map[*int64]bool{}
	for range 1000 {
		s.run(appends(5, "A1/l"), true)
		s.run(appends(0, "A1/l"), false)
		arrays[&s.get("A1/l").value.list[0]] = true
	}
	if len(arrays) > 20 {
		t.Errorf("the list was copied %d times", len(arrays))
	}
}

func TestSkippedRowsAreLimited(t *testing.T) {
	w := largeWorld(t)
	find := []Op{{F: Find, Key: "A1", To: "A2", High: 100, Skip: 1 << 30}}
	w.expect("b1", w.txn(find...), TxnOK{})
	w.expect("b1", w.txn(slices.Repeat(find, findsMax)...), wire.Precondition)
}

func TestWritesAfterLoadInKeyOrderDivideNoBlock(t *testing.T) {
	s := newStore()
	s.run(writes(0, 4*blockKeys, 1), false)
	before := slices.Clone(s.blocks)
	s.run(writes(0, 4*blockKeys, 2), false)
	if !slices.Equal(s.blocks, before) {
		t.Errorf("%d blocks became %d", len(before), len(s.blocks))
	}
}
