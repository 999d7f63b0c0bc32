package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"holdfast/internal/lazy"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/reach"
)

// ErrIsLine says that a line was given where only an address will do. It is ErrAddress.
var ErrIsLine = fmt.Errorf("%w: it is a line that one person sends to another", ErrAddress)

// LineKind says what a friend's line is for.
type LineKind int

// The kinds of lines that a friend sends.
const (
	PairingLine LineKind = iota + 1 // is redeemed once, for a key that may write
	ReadingLine                     // is itself a key that may read
	AddressLine                     // says where the friend is now
)

// Line is what a friend has sent. No verb of package fmt prints its secret.
type Line struct {
	Kind    LineKind
	Address Address
	Expires time.Time // of a PairingLine

	secret func() friendrpc.Secret
}

// lineStart matches a line that is cut short or mistyped too, also in quotes, but hardly the name of a folder.
var lineStart = lazy.Regexp(`^(?i)\W{0,4}hfinv[0-9li][a-z0-9]{8}`)

// IsLine reports whether a text is meant as a line of any kind, and so must not be repeated or taken for a folder.
func IsLine(text string) bool {
	if len(text) > invitation.MaxText {
		return false
	}
	_, err := invitation.Open([]byte(text))
	return err == nil || errors.Is(err, invitation.ErrSeveral) || lineStart().MatchString(compact(text))
}

// ReadLine finds a friend's line in a command's arguments, in the file that its only argument names, or on standard input.
func ReadLine(args []string, stdin io.Reader) (Line, error) {
	e, err := invitation.Read(args, stdin)
	if err != nil {
		return Line{}, err
	}
	f, err := e.Friend(invitation.Keep, invitation.KeepRead, invitation.KeepAddress)
	if err != nil {
		return Line{}, err
	}
	kinds := map[invitation.Kind]LineKind{invitation.Keep: PairingLine, invitation.KeepRead: ReadingLine, invitation.KeepAddress: AddressLine}
	return Line{Kind: kinds[f.Kind], Address: friendAt(f.Key, f.Space, f.Endpoints), Expires: f.Expires, secret: func() friendrpc.Secret { return f.Secret }}, nil
}

// Credentials returns the key of a ReadingLine, and none for any other.
func (l Line) Credentials() Credentials {
	if l.Kind != ReadingLine {
		return Credentials{}
	}
	return FriendCredentials(l.secret().ReadKey())
}

// Redeem returns a key that may write to the space of a PairingLine. It saves a fresh key in the file pending before the
// friend learns of it, and takes that key again if the file exists. So it may be repeated after a crash. The caller removes
// the file once the key is saved elsewhere. Kept is the key that the caller has for the space, or zero; it is returned if it
// has redeemed this line.
func Redeem(ctx context.Context, line Line, pending string, kept Credentials, o Options) (Credentials, error) {
	if line.Kind != PairingLine {
		return Credentials{}, errors.New("the line gives no right to write: ask the friend for a new line")
	}
	fresh, err := pendingKey(pending)
	if err != nil {
		return Credentials{}, err
	}
	err = line.redeem(ctx, fresh, o)
	if errors.Is(err, ErrLineUsed) && kept.friend != "" {
		fresh, err = kept, line.redeem(ctx, kept, o)
	}
	switch {
	case errors.Is(err, friendrpc.ErrDenied):
		return Credentials{}, reworded("the friend has replaced this line with a newer one", ErrRefused, ErrLineExpired)
	case err != nil:
		return Credentials{}, err
	}
	return fresh, nil
}

func (l Line) redeem(ctx context.Context, key Credentials, o Options) error {
	conn, err := openSpace(l.Address, key, l.secret(), o)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.State(ctx)
	return err
}

// CallOffer is how a friend who cannot be dialled would reach this machine.
type CallOffer struct {
	Address Address // the friend's, with calls
	Line    string  // for the friend to enter; it holds no secret
	Found   reach.Found
}

// OfferCalls prepares the calls of the friend at an address. Without a port in given, it takes the one that the address
// has, or a free one that none of the others has. It may ask the router, which takes some seconds.
func OfferCalls(ctx context.Context, a Address, given reach.Config, others []Address) (CallOffer, error) {
	if calls, has := a.Calls(); has && given.Listen.Port() == 0 {
		given = given.Continuing(calls.Here())
	}
	var taken []uint16
	for _, other := range others {
		if !other.SamePlace(a) {
			taken = append(taken, other.friend.calls.Port())
		}
	}
	config, err := given.Complete(reach.CallPort, taken)
	if err == nil {
		err = checkRouter(config.Router)
	}
	if err != nil {
		return CallOffer{}, err
	}
	found := reach.Find(ctx, config)
	line, err := invitation.Friend{Kind: invitation.KeepCall, Key: a.friend.key, Space: a.friend.space, Endpoints: found.Endpoints}.Line()
	return CallOffer{Address: a.WithCalls(config), Line: line, Found: found}, err
}
