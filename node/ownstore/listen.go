package ownstore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/internal/system/sockets"
	"holdfast/p2p"
	"holdfast/p2p/network/pass"
	"holdfast/store/seats"
)

const (
	loopback = "127.0.0.1"
	// Everywhere is the address that stands for all of this machine's.
	Everywhere = "0.0.0.0"

	// The ports of seats lie below those that systems hand out to outgoing connections.
	firstPort = 12000
	portCount = 7000
	portTries = 100
)

func addrAt(ip string, seat seats.Seat) string {
	if strings.Contains(ip, ":") {
		return fmt.Sprintf("/ip6/%s/tcp/%d", ip, seat.Port)
	}
	return fmt.Sprintf("/ip4/%s/tcp/%d", ip, seat.Port)
}

// listenOf returns a seat's addresses. One that this machine lacks now, as that of a VPN, is left out.
func listenOf(l seats.Layout, seat seats.Seat) []string {
	switch {
	case l.Listen == Everywhere:
		return []string{addrAt(Everywhere, seat)}
	case l.Listen == "", l.Listen == loopback, tryListen(l.Listen, 0) != nil:
		return []string{addrAt(loopback, seat)}
	}
	return []string{addrAt(loopback, seat), addrAt(l.Listen, seat)}
}

func tryListen(ip string, port int) error {
	return sockets.Try(sockets.System{}, "tcp", net.JoinHostPort(ip, strconv.Itoa(port)))
}

func freePort(l seats.Layout) (port int, err error) {
	for range portTries {
		port = firstPort + rand.IntN(portCount)
		taken := slices.ContainsFunc(l.Seats[:], func(seat seats.Seat) bool { return seat.Port == port })
		if err = tryListen(loopback, port); err == nil && !taken {
			return port, nil
		}
	}
	return 0, fmt.Errorf("find a port for the store: %w", err)
}

// Open lets other machines reach the seats at an IP address. Seats that run are restarted.
func (s Store) Open(ctx context.Context, ip, router string) error {
	if err := tryListen(ip, 0); err != nil {
		return err
	}
	return s.change(ctx, func(l seats.Layout) error {
		l.Listen = ip
		l.Router = router
		return s.whileStopped(ctx, l, l.Active(), func() error { return s.commit(l) })
	})
}

// leavePort gives a seat another port, because its own is taken. It refuses if a copy of the seat answers there.
func (s Store) leavePort(ctx context.Context, l seats.Layout, seat seats.Seat) error {
	key, err := s.key(nodeKey(seat))
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(p2p.WithStarter(ctx, nil), 10*time.Second)
	defer cancel()
	if twin, err := pass.Dial(limited, l.Network(), []string{p2p.JoinAddr(addrAt(loopback, seat), key.Public())}); err == nil {
		return errors.Join(errors.New("it runs already, from another copy of its folder"), twin.Close())
	}
	if ctx.Err() != nil || tryListen(loopback, seat.Port) == nil {
		return ctx.Err()
	}
	return s.change(ctx, func(l seats.Layout) (err error) {
		if l.Seats[seat.Number-1].Port, err = freePort(l); err != nil {
			return err
		}
		s.log().Warn("another program has the port of a seat, which takes a new one", "seat", seat.Name(), "port", l.Seats[seat.Number-1].Port)
		return errors.Join(s.commit(l), s.enter(l))
	})
}
