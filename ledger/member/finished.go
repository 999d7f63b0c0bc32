package member

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// An automatic expiry that cannot be undone any more is finished. A new machine learns these from a compact
// list that a quorum agrees on, instead of from their certificates.
//
// SPEC: A release is finished at a member once that has recorded it as permanent, if its request is a device's
// `expiry` with at most 8 releases, none undone or held back, and all its targets are certified there.

const finishedBucket = "finished" // sequence as in releasedBucket -> ledger.Finished

// passClosed moves aboutClosed over the releases that never close again, and lists those that are finished.
func (x index) passClosed() error {
	last := x.number(aboutClosed)
	c := x.bucket(releasedBucket).Cursor()
	for k, p := c.Seek(number(last + 1)); k != nil; k, p = c.Next() {
		id, r, err := x.filed(p)
		if err != nil || r.awaitsClosing() {
			return err
		}
		if err := errors.Join(x.noteFinished(id, r), x.putNumber(aboutClosed, r.Seq)); err != nil {
			return err
		}
	}
	return nil
}

// filed returns the release that a value of releasedBucket names.
func (x index) filed(p []byte) (ident.CID, releaseRecord, error) {
	id, err := ident.CIDFromBytes(p)
	if err != nil {
		return id, releaseRecord{}, err
	}
	r, _, err := x.releaseOf(id)
	return id, r, err
}

// noteFinished lists a release if it is finished, and else takes it off the list. One whose records cannot
// be read is not: clients then ask for its certificate.
func (x index) noteFinished(id ident.CID, r releaseRecord) error {
	b, key := x.bucket(finishedBucket), number(r.Seq)
	if !r.permanent() {
		return b.Delete(key)
	}
	asked, ok := x.routineOf(r.Request)
	release, err := ledger.ParseRelease(x.get(listsBucket, id.Bytes()))
	if !ok || err != nil || release.CID() != id || release.Charter != asked.Charter {
		return b.Delete(key)
	}
	b.FillPercent = 1 // keys ascend
	return b.Put(key, ledger.NewFinished(release, asked, ledger.Time(asked.Clock)))
}

// routineOf returns a request if it is an automatic expiry that nothing has disturbed.
func (x index) routineOf(request ident.CID) (ledger.Request, bool) {
	stand, undone, err := x.releasesOf(request)
	if err != nil || len(undone) > 0 || len(stand) > ledger.MaxFinishedReleases || x.checkNoUndoing(ledger.Case{Releases: stand}) != nil {
		return ledger.Request{}, false
	}
	r, err := x.targetsOf(request)
	if err != nil || r.CID() != request || r.Kind != ledger.RequestExpiry || x.get(grantsBucket, r.By.Bytes()) == nil {
		return r, false
	}
	for _, target := range r.Targets {
		if _, ok, _ := x.certified(target); !ok || !x.forgets(request, target) {
			return r, false
		}
	}
	return r, true
}

// reviewFinished is noteFinished for the releases of a request that has changed.
func (x index) reviewFinished(stand []ident.CID) error {
	for _, id := range stand {
		r, _, err := x.releaseOf(id)
		if err == nil && r.Seq <= x.number(aboutClosed) {
			err = x.noteFinished(id, r)
		}
		if err != nil {
			return err
		}
	}
	return x.passClosed()
}

// eachFinished goes through the certified releases from a number on. It yields nil for one that is not
// finished, or was not requested before a time.
func (x index) eachFinished(from int64, before time.Time) iter.Seq2[int64, ledger.Finished] {
	return func(yield func(int64, ledger.Finished) bool) {
		all, rows, cut := x.bucket(releasedBucket).Cursor(), x.bucket(finishedBucket).Cursor(), ledger.Millis(before)
		at, row := rows.Seek(number(from))
		for k, _ := all.Seek(number(from)); len(k) == 8; k, _ = all.Next() {
			for at != nil && string(at) < string(k) {
				at, row = rows.Next()
			}
			f := ledger.Finished(row)
			if _, err := ledger.ParseFinishedList(row); string(at) != string(k) || err != nil || len(f) == 0 || f.Clock() >= cut {
				f = nil
			}
			if !yield(int64(binary.BigEndian.Uint64(k)), f) {
				return
			}
		}
	}
}

// maxOthers is how many releases that are not finished a summary holds.
const maxOthers = 4096

// FinishedSummary describes the finished releases that were requested before a time. It holds at most 4,096
// others, about MaxReleasedBytes long together; Released returns those that follow.
func (s *Store) FinishedSummary(vault ident.CID, before time.Time) (sum ledger.FinishedSummary, err error) {
	v, err := s.vault(vault)
	if err != nil {
		return sum, err
	}
	var others []filed
	err = v.read(func(x index) error {
		var skipped []int64
		sum.Digest = ledger.DigestFinished(func(yield func(ledger.Finished) bool) {
			for seq, f := range x.eachFinished(1, before) {
				if f == nil {
					skipped = append(skipped, seq)
				} else if sum.Last = seq; !yield(f) {
					return
				}
			}
		})
		for _, seq := range skipped {
			if seq > sum.Last || len(others) > maxOthers {
				break
			}
			id, r, err := x.filed(x.get(releasedBucket, number(seq)))
			if err != nil {
				return err
			}
			others = append(others, filed{id, seq, r.Undone})
		}
		return nil
	})
	if err != nil {
		return sum, fmt.Errorf("read finished deletions: %w", err)
	}
	if sum.Others, err = v.readFiled(others[:min(len(others), maxOthers)]); len(sum.Others) < len(others) {
		sum.Last = others[len(sum.Others)].seq - 1
	}
	return sum, err
}

// MaxFinishedBytes is about how long a page of Finished is.
const MaxFinishedBytes = 1 << 20

// Finished returns the releases of a FinishedSummary from a number on, and the number to go on with. None
// means that there are no more.
func (s *Store) Finished(vault ident.CID, before time.Time, from int64) (page ledger.FinishedList, next int64, err error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, 0, err
	}
	err = v.read(func(x index) error {
		for seq, f := range x.eachFinished(max(from, 1), before) {
			if page, next = append(page, f...), seq+1; len(page) >= MaxFinishedBytes {
				break
			}
		}
		return nil
	})
	return page, next, err
}
