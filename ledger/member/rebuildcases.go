package member

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// cases takes in requests, opinions and the certificates of releases. This member's own
// times begin again: cooling-off goes on from now, and it takes back nothing of what
// was certified before. Consents that it gave are lost with its vote key.
func (b *rebuilder) cases(v *vault) error {
	if err := b.each(v, v.dirs.request, "", b.request); err != nil {
		return err
	}
	if err := b.releases(v); err != nil {
		return err
	}
	for _, stance := range []ledger.Stance{ledger.Approve, ledger.Veto} {
		if err := b.each(v, v.dirs.request, "."+string(stance), b.opinion(stance)); err != nil {
			return err
		}
	}
	return nil
}

// releases takes in releases in the order in which they were certified, each with its undo: one of
// an earlier charter is judged again, and may count on those before it.
func (b *rebuilder) releases(v *vault) error {
	var ids []ident.CID
	times := map[ident.CID]time.Time{}
	err := b.each(v, v.dirs.release, "", func(v *vault, id ident.CID) error {
		c, err := v.readRelease(id)
		if err == nil {
			ids, times[id] = append(ids, id), c.Time()
		}
		return err
	})
	slices.SortStableFunc(ids, func(a, b ident.CID) int { return times[a].Compare(times[b]) })
	for _, id := range ids {
		_, damage := v.readUndo(id)
		failed := b.release(v, id, damage == nil)
		if _, absent := os.Stat(v.dirs.undoPath(id)); !errors.Is(absent, fs.ErrNotExist) {
			failed = errors.Join(failed, damage)
		}
		if failed != nil {
			b.skip(fmt.Errorf("deletion %s: %w", id.Hex(), failed))
		}
	}
	return err
}

// each goes through the files of a folder whose names have a suffix. What a file is
// refused for is noted.
func (b *rebuilder) each(v *vault, dir, suffix string, one func(*vault, ident.CID) error) error {
	names, err := v.list(dir)
	if err != nil {
		return err
	}
	for _, n := range names {
		name, ok := strings.CutSuffix(n, suffix)
		if !ok || !isHex(name) {
			continue
		}
		if err := one(v, hexCID(name)); err != nil {
			b.skip(fmt.Errorf("%s: %w", n, err))
		}
	}
	return nil
}

func (b *rebuilder) request(v *vault, id ident.CID) error {
	f, err := v.dirs.readRequest(id)
	if err != nil {
		return err
	}
	r, err := ledger.VerifyRequest(f.Request, v.id)
	if err == nil {
		f.Successor, err = successorOf(r, f.Successor)
	}
	if err != nil {
		return err
	}
	rec := caseRecord{Request: f.Request, Successor: f.Successor, First: ledger.Millis(b.store.cfg.Now())}
	// An expired request must not take room again. This member signs nothing more under its charter.
	if b.store.cfg.Now().After(ledger.Time(r.Clock).Add(ledger.RequestLife)) {
		rec.First = r.Clock
	}
	b.found.Requests++
	return v.rewrite(func(x index) error { return x.putCase(rec) })
}

func (b *rebuilder) opinion(stance ledger.Stance) func(*vault, ident.CID) error {
	return func(v *vault, id ident.CID) error {
		s, err := v.dirs.readOpinion(id, stance)
		if err != nil {
			return err
		}
		about, err := ledger.ReadOpinion(s, stance)
		if err != nil {
			return err
		}
		return v.rewrite(func(x index) error {
			c, err := x.gather(about.Request)
			if err != nil {
				return err
			}
			o, err := ledger.VerifyOpinion(s, stance, c.Asked())
			if err != nil {
				return err
			}
			// A veto was judged when it came. Policies still respect it once its request is void or its signer revoked.
			if stance == ledger.Veto {
				err = roomForOpinion(c, stance)
			} else {
				err = v.checkOpinion(x, c, stance, o, b.store.cfg.Now())
			}
			if err != nil {
				return err
			}
			return v.opine(x, about.Request, opinionKey(about.Request, stance, o.By), s)
		})
	}
}

// readRelease reads and verifies the file of a release certificate.
func (v *vault) readRelease(id ident.CID) (c ledger.ReleaseCertificate, err error) {
	r, err := v.dirs.readReleased(id, false)
	if err != nil {
		return c, err
	}
	return v.verifyRelease(r.Cert)
}

func (b *rebuilder) release(v *vault, id ident.CID, undone bool) error {
	c, err := v.readRelease(id)
	if err != nil {
		return err
	}
	return v.rewrite(func(x index) error {
		keep := v.release
		if undone {
			keep = v.releaseUndone
		}
		now := b.store.cfg.Now()
		if now.Before(c.Time()) && b.store.cfg.Doubt() != nil {
			now = c.Time() // or its targets would seem to be within their retention
		}
		if err := keep(x, c, now); err != nil {
			return err
		}
		rec, _, err := x.releaseOf(id)
		if err != nil {
			return err
		}
		b.found.Releases++
		doubt := b.store.firstSight() == undated
		if rec.rebuild(doubt); !doubt {
			return x.putRelease(id, rec)
		}
		// dateWaits starts the trash time.
		return errors.Join(x.putRelease(id, rec), x.putNumber(aboutUndated, 1), x.forget(rec.Request))
	})
}

// readUndo reads and verifies the file of a release's undo certificate.
func (v *vault) readUndo(release ident.CID) (u ledger.UndoCertificate, err error) {
	p, err := readFile(v.dirs.undoPath(release), ledger.MaxUndoCertificate)
	if err != nil {
		return u, err
	}
	about, err := ledger.ReadUndoCertificate(p)
	if err != nil || about.Release != release {
		return u, fmt.Errorf("undo of deletion %s: %w", release, ErrCorrupt)
	}
	ch, err := v.charterOf(about.Charter)
	if err != nil {
		return u, err
	}
	return ledger.VerifyUndoCertificate(p, ch)
}
