package node

import (
	"path/filepath"

	"holdfast/p2p/network/mailbox"
	"holdfast/p2p/rpc"
)

// serveMailbox keeps letters for guardians and the people whom they meet.
func (n *Node) serveMailbox(net rpc.Registrar) {
	letters, err := mailbox.Open(filepath.Join(n.dir, mailbox.Folder), n.now, n.doubtBeforeAct)
	if err != nil {
		n.log.Warn("cannot read all letters of the mailbox", "error", err)
	}
	mailbox.Serve(net, letters, n.host.Source)
}
