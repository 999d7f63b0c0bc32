package offsitecmd

import (
	"context"
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/internal/fromcopy"
	"holdfast/cmd/holdfast/internal/unattended"
	"holdfast/internal/vault/offsite/destination"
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
		err = errors.Join(explain(err, asked.Address), unattended.NoteNotAdded(book, err))
	} else {
		err = unattended.AddAsked(ctx, r.App, r.config.Profile.Name, book, asked)
	}
	if err != nil {
		return fmt.Errorf("the off-site copy %s is still not added: %w", asked.Address, err)
	}
	return nil
}

// removeAsked reports whether an address is that of a copy which is still to be added, and then gives it up.
func removeAsked(book destination.Book, which string) (destination.Asked, bool, error) {
	asked, found, _ := book.Asked() // a damaged note names no address
	if address, err := parseAddress(which); !found || err != nil || !address.SamePlace(asked.Address) {
		return asked, false, nil
	}
	return asked, true, book.Settle(asked.Address)
}
