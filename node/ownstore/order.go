package ownstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/order"
	"holdfast/store/seats"
)

// ErrOldProgram says that the seats run in a process that knows no orders.
var ErrOldProgram = errors.New("an older holdfast runs the store")

func (s Store) seatKeys(l seats.Layout) (all order.Seats, _ error) {
	for _, seat := range l.Active() {
		operator, noOperator := s.key(operatorKey(seat))
		own, noNode := s.key(nodeKey(seat))
		if err := errors.Join(noOperator, noNode); err != nil {
			return nil, err
		}
		all = append(all, order.Seat{Operator: operator.Public(), Node: own.Public()})
	}
	return all, nil
}

// ordersOf loads a seat's orders. Seats that were handed over count, since the charters of old orders name them.
func (s Store) ordersOf(l seats.Layout, seat seats.Seat) *order.Book {
	for i := range l.Seats {
		l.Seats[i].Retired = false
	}
	all, noKeys := s.seatKeys(l)
	book := order.NewBook(l.NodeDir(seat), all)
	if err := errors.Join(noKeys, book.Load()); err != nil {
		s.log().Warn("a seat cannot obey all its orders", "seat", seat.Name(), "error", err)
	}
	return book
}

// copyOrders gives a remade seat the orders of the others. It votes only under a later charter, so they end no wait there
// that is still running.
func copyOrders(l seats.Layout, remade seats.Seat) (err error) {
	for _, seat := range Present(l) {
		if seat != remade {
			err = errors.Join(err, order.Copy(l.NodeDir(seat), l.NodeDir(remade)))
		}
	}
	return err
}

// CheckSole returns nil if this store has every seat of a vault, and no one else a say in it. Otherwise it returns
// order.ErrShared with the reason. It does not look at the disks.
func (s Store) CheckSole(c ledger.Charter) error {
	var all order.Seats
	l, err := s.Layout()
	if err == nil {
		all, err = s.seatKeys(l)
	}
	if err != nil && !errors.Is(err, seats.ErrNone) {
		return err
	}
	return all.CheckSole(c)
}

// CheckPresent returns nil if the folders of all seats are there.
func CheckPresent(l seats.Layout) error {
	for _, seat := range l.Active() {
		if err := checkSeat(l, seat); err != nil {
			return err
		}
	}
	return nil
}

// CheckProgram returns ErrOldProgram if a seat runs that takes no orders.
func (s Store) CheckProgram(ctx context.Context, l seats.Layout) error {
	old := fan.Map(Present(l), fan.All, func(seat seats.Seat) bool {
		_, err := node.Obey(ctx, l.NodeDir(seat), ident.CID{})
		return errors.Is(err, node.ErrNoOrders)
	})
	if slices.Contains(old, true) {
		return ErrOldProgram
	}
	return nil
}

// Order signs an order, puts it into the folder of every seat, and has the seats read it.
func (s Store) Order(ctx context.Context, owner ident.PrivateKey, o order.Order) error {
	file, err := order.Sign(owner, o)
	if err != nil {
		return err
	}
	err = s.change(ctx, func(l seats.Layout) error {
		if err := CheckPresent(l); err != nil {
			return err
		}
		return errors.Join(fan.Map(l.Active(), fan.All, func(seat seats.Seat) error { return order.Place(l.NodeDir(seat), file) })...)
	})
	if err == nil {
		_, err = s.obeyOnce(ctx, ident.CID{})
	}
	if err != nil {
		return fmt.Errorf("give the seats the order: %w", err)
	}
	return nil
}

// idleRounds is how often Obey asks again while nothing is erased. A seat erases only after the others have ended their
// trash time, or gone over to a new charter.
const idleRounds = 8

// Obey returns when the seats have erased all that is ordered in a vault, with what they hold then.
func (s Store) Obey(ctx context.Context, vault ident.CID) (order.Report, error) {
	var last order.Report
	for idle := 0; ; idle++ {
		r, err := s.obeyOnce(ctx, vault)
		if err != nil || !r.Unfinished {
			return r, err
		}
		if r.Used < last.Used {
			idle = 0
		}
		if last = r; idle == idleRounds {
			return r, fmt.Errorf("the store has not erased everything yet: %s", r.Why)
		}
		if !bg.Sleep(ctx, time.Duration(idle)*lookEvery/2) {
			return r, ctx.Err()
		}
	}
}

func (s Store) obeyOnce(ctx context.Context, vault ident.CID) (all order.Report, failed error) {
	l, err := s.Layout()
	if err != nil {
		return all, err
	}
	type answer struct {
		order.Report
		err error
	}
	for _, a := range fan.Map(l.Active(), fan.All, func(seat seats.Seat) answer {
		r, err := node.Obey(ctx, l.NodeDir(seat), vault)
		if errors.Is(err, node.ErrNoOrders) {
			err = ErrOldProgram
		} else if err != nil {
			err = fmt.Errorf("%s in %s: %w", seat.Name(), l.FolderOf(seat).Path, err)
		}
		return answer{r, err}
	}) {
		if all = all.Add(a.Report); failed == nil {
			failed = a.err
		}
	}
	return all, failed
}
