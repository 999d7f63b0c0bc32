package member

import (
	"bytes"
	"os"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
)

// This file holds who is charged for a file or a change of the index, and how much: see room.go.

// payerOf returns who pays for what is stored in a lane.
func (v *vault) payerOf(lane ident.PublicKey) payer {
	if lane == v.inForce().Owner {
		return payer{use: forOwner}
	}
	return payer{forOther, lane}
}

// payerOfCertificate is payerOf for the certificate of an entry. A successor may start after one that this
// member has voted for, and nothing else is signed, no release either, until a quorum holds it.
//
// SPEC: While frozen, a member charges certificates of entries that it voted for to the owner's part
func (v *vault) payerOfCertificate(x index, lane ident.PublicKey, voted bool) payer {
	p := v.payerOf(lane)
	if voted && x.frozen(v.inForce().CID()) {
		p.use = forOwner
	}
	return p
}

// paidBy returns the folders with another payer for what is written to them.
func (d dirs) paidBy(p payer) dirs {
	d.payer = p
	return d
}

// write keeps a file if there is room for it. The file survives a crash.
func (d dirs) write(path string, p []byte) error {
	if d.account == nil {
		return atomicfile.WriteOwned(path, p, 0o600)
	}
	size := inBlocks(int64(len(p)))
	if was, err := os.Stat(path); err == nil {
		size = max(0, size-inBlocks(was.Size()))
	}
	r := &d.account.store.room
	refund, err := d.account.take(d.payer, size)
	if err != nil {
		return err
	}
	r.begin(size)
	defer r.begin(-size)
	if err = atomicfile.WriteOwned(path, p, 0o600); err != nil {
		refund()
	}
	return err
}

// begin notes bytes that are being written, or with a negative number that they are.
func (r *room) begin(size int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writing += size
}

func inBlocks(size int64) int64 { return (size + blockSize - 1) / blockSize * blockSize }

// paidBy names the payer of the change that is being made.
func (x index) paidBy(p payer) {
	if x.touched != nil {
		x.touched.payer = p
	}
}

// grow counts what a value adds to the change that is being made. Values about the vault as a whole
// are few and small, and some must be written however full the disk is. Replaced certificates are not.
func (x index) grow(bucket string, key, value []byte) {
	if x.touched == nil || bucket == aboutBucket && !bytes.HasPrefix(key, []byte(aboutReplaced)) {
		return
	}
	was := x.get(bucket, key)
	x.touched.grown += pageFill * int64(len(value)-len(was))
	if was == nil {
		x.touched.grown += pageFill * int64(len(key)+keyOverhead)
	}
	if was == nil && bucket == unsettledBucket {
		x.touched.grown += blockSize // the file that settle writes
	}
}

// upkeep is write for a change that is never refused for its size: see forUpkeep.
func (v *vault) upkeep(f func(index) error) error {
	return v.write(func(x index) error {
		x.paidBy(payer{use: forUpkeep})
		return f(x)
	})
}
