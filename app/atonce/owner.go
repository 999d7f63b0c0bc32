package atonce

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/node/order"
	"holdfast/node/ownstore"
	"holdfast/seal"
	"holdfast/vault"
)

// Request says in which store the work is done, and who follows it. Alone, it changes nothing.
type Request struct {
	Store       ownstore.Store
	KitFile     string // as typed, for the commands that are advised; empty if it is not known
	WantsAdvice bool   // a person reads what else could be freed, which takes time to find

	Explain   func(error) error                     // adds the next step to an error of the store; nil stays nil
	Measuring func(context.Context) context.Context // follows the progress of a search for space
	Events    func(Event)
}

// Owner is a person who has named the kit on the machine of a store.
type Owner struct {
	Request
	Words seal.Entropy
	// Confirm returns nil if the person agrees to what the events have shown.
	Confirm func(ctx context.Context, question string) error

	usedAtFirst int64 // see MeasureFirst
}

// Check returns nil if the seats will obey this owner in a vault. It changes nothing.
func (o *Owner) Check(ctx context.Context, s *vault.Session) error {
	if err := s.Replica.CheckWords(o.Words); err != nil {
		return err
	}
	if err := o.Store.CheckSole(s.Replica.Charter()); err != nil {
		return o.Explain(err)
	}
	l, err := o.Store.Layout()
	if err == nil {
		err = ownstore.CheckPresent(l)
	}
	if err == nil {
		err = o.Store.CheckProgram(ctx, l)
	}
	return o.Explain(err)
}

// MeasureFirst is for a command that stores replacements before it deletes. The gain that a person is told
// then counts from this call, and so is less the replacements.
func (o *Owner) MeasureFirst(ctx context.Context, s *vault.Session) error {
	r, err := o.erase(ctx, s)
	o.usedAtFirst = r.Used
	return err
}

// order ends the waits of some requests.
func (o *Owner) order(ctx context.Context, s *vault.Session, requests ...ident.CID) error {
	for some := range slices.Chunk(requests, order.MaxRequests) {
		if err := o.Store.Order(ctx, o.Words.OwnerKey(), order.Order{Vault: s.Replica.Vault(), Requests: some}); err != nil {
			return o.Explain(err)
		}
	}
	return nil
}

// erase returns when the seats have erased what is ordered.
func (o *Owner) erase(ctx context.Context, s *vault.Session) (order.Report, error) {
	r, err := o.Store.Obey(ctx, s.Replica.Vault())
	if err != nil && ctx.Err() == nil {
		return r, remedy.Fail(fmt.Errorf("free the space: %w", err), errkind.None, remedy.Stepf("%v shows what is wrong; then run %v",
			remedy.Command{"status"}, o.withKit("store", "free")))
	}
	return r, err
}
