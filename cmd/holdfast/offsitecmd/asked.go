package offsitecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
)

// addAsked tries again to add the copy that a gateway was started with. Its start has given the consent.
func (r *running) addAsked(ctx context.Context) error {
	book := r.config.Book()
	asked, found, err := book.Asked()
	if !found {
		return err
	}
	at := fromcopy.Destination{Address: asked.Address, KeyFile: asked.KeyFile, Line: asked.Line}
	if err = at.VetAsked(ctx, r.App, r.config.Home, r.config.Profile); err != nil {
		err = errors.Join(explain(err, asked.Address), book.NoteNotAdded(err))
	} else {
		err = r.tryAsked(ctx, book, asked)
	}
	if err != nil {
		return fmt.Errorf("the off-site copy %s is still not added: %w", fromcopy.PlaceOf(asked.Address), err)
	}
	return nil
}

// removeAsked reports whether an address is that of a copy which is still to be added, and then gives it up.
func removeAsked(book destination.Book, which string) (destination.Asked, bool, error) {
	asked, found, _ := book.Asked() // a damaged note names no address
	if address, err := remote.ParseAddress(which); !found || err != nil || !address.SamePlace(asked.Address) {
		return asked, false, nil
	}
	return asked, true, book.Settle(asked.Address)
}

// tryAsked leaves the copying to the run, and notes a failure.
func (r *running) tryAsked(ctx context.Context, book destination.Book, asked destination.Asked) error {
	err := Add(ctx, automatic(r.App, r.config.Profile.Name), fromcopy.AddOptions{
		Address: cmp.Or(asked.Line, asked.Address.String()), KeyFile: asked.KeyFile, NoLocks: asked.NoLocks, Yes: true, NoCopy: true,
	})
	if err == nil {
		return book.Settle(asked.Address)
	}
	return errors.Join(err, book.NoteNotAdded(err))
}
