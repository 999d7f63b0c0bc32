// Package piecestest makes files that begin like databases, and change like a shop's from day to day.
package piecestest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
)

const pageSize = 4 << 10

// Till is a database whose records are changed and added at random. Equal seeds give equal days.
type Till struct {
	head    string
	size    func() int // of a new record
	records [][]byte
	random  *rand.Rand
}

// SQLite returns a till of about so many bytes whose records are pages.
func SQLite(size int, seed uint64) *Till {
	t := &Till{head: fmt.Sprintf("%-*s", pageSize, "SQLite format 3\x00\x10\x00"), size: func() int { return pageSize }}
	return t.fill(size, seed)
}

// Dump returns a till of about so many bytes whose records differ in length, so that a change shifts all that follows.
func Dump(size int, seed uint64) *Till {
	t := &Till{head: "--\n-- PostgreSQL database dump\n--\n"}
	t.size = func() int { return pageSize/2 + t.random.IntN(pageSize) }
	return t.fill(size, seed)
}

func (t *Till) fill(size int, seed uint64) *Till {
	t.random = rand.New(rand.NewPCG(seed, uint64(len(t.head))))
	for range size / pageSize {
		t.records = append(t.records, t.record())
	}
	return t
}

// record compresses to about half.
func (t *Till) record() []byte {
	p := make([]byte, t.size())
	var bits uint64
	for i := range p {
		if i%16 == 0 {
			bits = t.random.Uint64()
		}
		p[i], bits = "0123456789abcde\n"[bits&15], bits>>4
	}
	return p
}

// Trade changes about that share of the records, some of them far more often than others, and adds one.
func (t *Till) Trade(share float64) {
	for range int(share * float64(len(t.records))) {
		const scatter = 7919 // a prime, so that the busy records lie everywhere
		rank := int(t.random.Float64() * t.random.Float64() * float64(len(t.records)))
		t.records[rank*scatter%len(t.records)] = t.record()
	}
	t.records = append(t.records, t.record())
}

// Rewrite changes every record.
func (t *Till) Rewrite() {
	for i := range t.records {
		t.records[i] = t.record()
	}
}

// Bytes returns the file as it is now.
func (t *Till) Bytes() []byte {
	return bytes.Join(slices.Concat([][]byte{[]byte(t.head)}, t.records), nil)
}
