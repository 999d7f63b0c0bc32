package remote

import (
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/reach"
)

const (
	friendScheme = "friend:"
	friendForm   = "friend:LETTERS@HOST:PORT"
	callsName    = "calls="
	routerName   = "router="
)

// friendAddress is a space at a friend's, and the ways to it.
type friendAddress struct {
	key       ident.PublicKey
	space     friendrpc.SpaceID
	endpoints string // with commas between them

	calls  netip.AddrPort // where this machine waits for the friend's call; invalid for nowhere
	router string         // that forwards that port; empty for none
}

var (
	letters = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)
	// asLetters mends what a person types from paper.
	asLetters = strings.NewReplacer("0", "o", "1", "l", "8", "b", "9", "g", "-", "")
)

func friendAt(key ident.PublicKey, space friendrpc.SpaceID, endpoints []reach.Endpoint) Address {
	texts := make([]string, len(endpoints))
	for i, at := range endpoints {
		texts[i] = at.String()
	}
	return Address{friend: friendAddress{key: key, space: space, endpoints: strings.Join(texts, ",")}}
}

// IsFriend reports whether the address is that of a space at a friend's.
func (a Address) IsFriend() bool { return !a.friend.key.IsZero() }

// SamePlace reports whether two addresses name one storage. The ways to a friend may differ.
func (a Address) SamePlace(b Address) bool {
	if a.IsFriend() {
		return a.friend.key == b.friend.key && a.friend.space == b.friend.space
	}
	return a == b
}

// Calls returns where this machine waits for a friend's call, if it does.
func (a Address) Calls() (reach.Config, bool) {
	return reach.Config{Listen: a.friend.calls, Router: a.friend.router}, a.friend.calls.IsValid()
}

// WithCalls returns a friend's address at which this machine also waits for a call. The zero Config ends that.
func (a Address) WithCalls(c reach.Config) Address {
	a.friend.calls, a.friend.router = c.Listen, ""
	if c.Listen.IsValid() && c.AsksRouter() {
		a.friend.router = c.Router
	}
	return a
}

func (f friendAddress) dialled() (all []reach.Endpoint) {
	for text := range strings.SplitSeq(f.endpoints, ",") {
		if at, err := reach.ParseEndpoint(text); err == nil {
			all = append(all, at)
		}
	}
	return all
}

// letters returns the key, the space and two bytes that show a typing error, as 64 letters and digits.
func (f friendAddress) letters() string {
	p := slices.Concat(f.key[:], f.space[:])
	return letters.EncodeToString(binary.BigEndian.AppendUint16(p, uint16(crc32.ChecksumIEEE(p))))
}

func (f friendAddress) String() string {
	ways := []string{f.endpoints}
	switch {
	case f.calls.Addr() == netip.IPv4Unspecified():
		ways = append(ways, callsName+strconv.Itoa(int(f.calls.Port())))
	case f.calls.IsValid():
		ways = append(ways, callsName+f.calls.String())
	}
	if f.router != "" {
		ways = append(ways, routerName+f.router)
	}
	return friendScheme + f.letters() + "@" + strings.TrimPrefix(strings.Join(ways, ","), ",")
}

func isFriendAddress(text string) bool {
	return len(text) <= maxAddress && strings.HasPrefix(strings.ToLower(compact(text)), friendScheme)
}

// compact removes the spaces and line breaks that paper and mail add.
func compact(text string) string { return strings.Join(strings.Fields(typed.Plain(text)), "") }

func parseFriend(text string) (Address, error) {
	refuse := func(why string) (Address, error) {
		return Address{}, fmt.Errorf("%w: %s; write %s", ErrAddress, why, friendForm)
	}
	name, ways, _ := strings.Cut(compact(text)[len(friendScheme):], "@")
	name = asLetters.Replace(strings.ToLower(name))
	var f friendAddress
	p, _ := letters.DecodeString(name) // the comparison below finds every fault
	copy(f.space[:], p[copy(f.key[:], p):])
	if _, err := ident.PublicKeyFromBytes(f.key.Bytes()); err != nil || f.letters() != name {
		return refuse("the 64 letters and digits after friend: are mistyped")
	}
	if ways == "" {
		return refuse("the friend's host is missing")
	}
	endpoints, calls, err := parseWays(ways)
	if err != nil {
		return refuse(strings.Split(err.Error(), ";")[0])
	}
	return friendAt(f.key, f.space, endpoints).WithCalls(calls), nil
}

func parseWays(ways string) (endpoints []reach.Endpoint, calls reach.Config, err error) {
	for way := range strings.SplitSeq(ways, ",") {
		switch lower := strings.ToLower(way); {
		case strings.HasPrefix(lower, callsName):
			calls.Listen, err = reach.ParseListen(way[len(callsName):])
		case strings.HasPrefix(lower, routerName):
			calls.Router = way[len(routerName):]
			err = checkRouter(calls.Router)
		default:
			var at reach.Endpoint
			at, err = reach.ParseEndpoint(way)
			endpoints = append(endpoints, at)
		}
		if err != nil {
			return nil, calls, err
		}
	}
	hasCalls := calls.Listen.IsValid() || calls.Router != ""
	switch {
	case len(endpoints) > reach.MaxEndpoints:
		err = fmt.Errorf("it has more than %d hosts", reach.MaxEndpoints)
	case hasCalls && calls.Listen.Port() == 0:
		err = fmt.Errorf("the port after %s is missing", callsName)
	}
	return endpoints, calls, err
}

// checkRouter also refuses what would not come back from an address.
func checkRouter(router string) error {
	if strings.Contains(router, ",") || compact(router) != router || !visible.Plain(router) {
		return fmt.Errorf("the router's address %.80q has a comma, a space or a control character", router)
	}
	return reach.CheckRouter(router)
}
