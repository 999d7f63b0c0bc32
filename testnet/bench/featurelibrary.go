package bench

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"golang.org/x/sync/errgroup"

	"holdfast"
)

const (
	libraryCalls   = 100
	libraryCallers = 16
)

// withLibrary does rows with the Go package, which runs in the benchmark's own process.
func (f *featureRound) withLibrary(rows func(*holdfast.Vault)) {
	f.do(func() error {
		v, err := holdfast.Open(f.ctx, vaultName, &holdfast.Options{Home: f.machine.home(), Cache: f.machine.cache()})
		if err != nil {
			return err
		}
		rows(v)
		return errors.Join(f.err, v.Close())
	})
}

// libraryRows times the Go package. It has no peer.
func (f *featureRound) libraryRows() {
	f.withStores(func() { f.withLibrary(f.objectRows) })
}

func (f *featureRound) objectRows(v *holdfast.Vault) {
	ids := make([]holdfast.ID, 2*libraryCalls)
	content := func(i int) []byte { return fmt.Appendf(nil, "object %d", i) }
	put := func(i int) (err error) {
		ids[i], _, err = v.Put(f.ctx, bytes.NewReader(content(i)))
		return err
	}
	get := func(i int) error { return f.expectObject(v, ids[i], content(i)) }
	f.row("Go: 100 small Puts", f.calls(1, put))
	f.row("Go: 100 small Puts from 16 callers", f.calls(libraryCallers, func(i int) error { return put(libraryCalls + i) }))
	f.row("Go: 100 small Gets", f.calls(1, get))
}

// calls returns the job of so many callers that share the calls.
func (f *featureRound) calls(callers int, call func(i int) error) job {
	return f.inProcess(func() error {
		var group errgroup.Group
		group.SetLimit(callers)
		for i := range libraryCalls {
			group.Go(func() error { return call(i) })
		}
		return group.Wait()
	})
}

// inProcess returns the job of calls of the Go package.
func (f *featureRound) inProcess(work func() error) job {
	j := timed(Holdfast, f.own.nodes, work)
	run := j.run
	j.run = func() (cost, error) {
		before := ownCPU()
		took, err := run()
		took.cpu = ownCPU() - before
		return took, err
	}
	return j
}

func (f *featureRound) expectObject(v *holdfast.Vault, id holdfast.ID, want []byte) error {
	object, err := v.Get(f.ctx, id)
	if err != nil {
		return err
	}
	got, err := io.ReadAll(object)
	if err == nil && !bytes.Equal(got, want) {
		err = ErrDiffers
	}
	return errors.Join(err, object.Close())
}
