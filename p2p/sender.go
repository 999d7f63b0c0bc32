package p2p

import (
	"context"
	"errors"

	dht "github.com/libp2p/go-libp2p-kad-dht"
	pb "github.com/libp2p/go-libp2p-kad-dht/pb"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
)

var errNoRecord = errors.New("the answer does not repeat the record")

// checkedSender refuses an answer to PUT_VALUE that has no record: kad-dht v0.42 panics on it, in a
// goroutine of its own. Clients send PUT_VALUE too, to nodes that lack a value that was looked up.
type checkedSender struct{ pb.MessageSenderWithDisconnect }

// SendRequest is of pb.MessageSender.
func (s checkedSender) SendRequest(ctx context.Context, p peer.ID, m *pb.Message) (*pb.Message, error) {
	answer, err := s.MessageSenderWithDisconnect.SendRequest(ctx, p, m)
	if err == nil && m.GetType() == pb.Message_PUT_VALUE && answer.GetRecord() == nil {
		return nil, errNoRecord
	}
	return answer, err
}

// checkAnswers puts a checkedSender around the DHT's own sender, which only its configuration leads to.
func checkAnswers() dht.Option {
	config, edit := editorOf(dht.Option(nil))
	return edit(func() {
		plain := config.MsgSenderBuilder
		config.MsgSenderBuilder = func(h host.Host, ids []protocol.ID) pb.MessageSenderWithDisconnect {
			return checkedSender{plain(h, ids)}
		}
	})
}

// editorOf makes options for a configuration whose type cannot be imported: edit(f) is an option
// that lets f change it through config.
func editorOf[C any](func(*C) error) (config *C, edit func(f func()) func(*C) error) {
	config = new(C)
	return config, func(f func()) func(*C) error {
		return func(c *C) error {
			*config = *c
			f()
			*c = *config
			return nil
		}
	}
}
