package exit

import (
	"errors"
	"io/fs"
	"syscall"

	"github.com/spf13/cobra"

	"holdfast/internal/remedy"
	"holdfast/internal/system/diskfault"
	"holdfast/ledger/member"
	"holdfast/node/identity"
	"holdfast/p2p"
	"holdfast/store"
)

// ofNode is an error of a command that is about a node: what to do is said of its folder and
// its disks, and not of a merchant's.
type ofNode struct{ error }

func (e ofNode) Unwrap() error { return e.error }

// AboutNodes has the errors of a command, and of all below it, explained as a node's.
func AboutNodes(c *cobra.Command) *cobra.Command {
	for _, below := range c.Commands() {
		AboutNodes(below)
	}
	if run := c.RunE; run != nil {
		c.RunE = func(c *cobra.Command, args []string) error {
			err := run(c, args)
			if err != nil {
				err = ofNode{err}
			}
			return err
		}
	}
	return c
}

// hintNothingNode is HintNothing for a node. A command may have stopped the node before it failed.
const hintNothingNode = "fix the cause and run the command again"

const hintRestoreFile = "restore this file, and no other, from your copy of the node's folder; the stored data is not affected"

// nodeCause has an exit of its own, since an error of the system means something else at a node.
type nodeCause struct {
	Err  error
	exit Kind
	Hint remedy.Plan
}

// nodeCauses go before causes for errors of nodes.
func nodeCauses() []nodeCause {
	return []nodeCause{
		{syscall.EADDRINUSE, Config, words("another program or another copy of this node uses that port: stop it, or change listen or admin in node.toml")},
		{syscall.EADDRNOTAVAIL, Config, words("correct listen or admin in node.toml: this machine does not have that address")},
		{syscall.EMFILE, Failed, words("raise the limit of open files: ulimit -n, or LimitNOFILE= of the service")},
		{syscall.EROFS, Failed, words("mount the disk of the node's folder for writing; the system's log (dmesg) says why it is read-only")},
		{store.ErrFull, Full, words("offer more with --capacity, or free space on the disk of the node's folder")},
		{syscall.ENOSPC, Full, words("free space on the disk of the node's folder: bytes (df) or inodes (df -i), whichever is used up")},
		{fs.ErrPermission, Failed, words("run the command as the user that the node runs as, or as root; the files in the node's folder belong to that user (ls -l)")},
		{identity.ErrDamagedKey, Config, words(hintRestoreFile)},
		{identity.ErrDamagedCertificate, Failed, words(hintRestoreFile)},
		{member.ErrUnreadable, Failed, remedy.Plan{
			remedy.Stepf("run the earlier version. Otherwise move member.db away: the node rebuilds it. Vaults that follow their operators give it a new vote key, and the others' owners run %v",
				remedy.Command{"vault", "change", "--renew", "--phrase-file", "KIT"}).When("if this began with an upgrade"),
		}},
		{p2p.ErrConfig, Config, words("correct the addresses or the name of the network in node.toml")},
		{p2p.ErrUnreachable, Network, words("check `bootstrap` in node.toml, and that those nodes are up")},
	}
}

// explainNode returns what is said about an error of a node, where that differs.
func explainNode(err error) (explained, bool) {
	if !errors.As(err, new(ofNode)) {
		return explained{}, false
	}
	if diskfault.Of(err) == diskfault.Failing {
		return explained{Failed, err.Error(), words("look at the system's log (dmesg) and at the disk's health (smartctl)")}, true
	}
	for _, c := range nodeCauses() {
		if errors.Is(err, c.Err) {
			return explained{c.exit, err.Error(), c.Hint}, true
		}
	}
	return explained{}, false
}
