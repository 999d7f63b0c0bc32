package exit

import (
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/vault/charters"
	"holdfast/vault/holders"
	"holdfast/vault/object"
	"holdfast/vault/replica"
)

// The kinds of the remedies that follow from an error alone.
const (
	FixCause     remedy.Kind = "fix_cause" // nothing is known about the error
	AwaitQuorum  remedy.Kind = "await_quorum"
	RenewVotes   remedy.Kind = "renew_lost_votes"
	MountVolume  remedy.Kind = "mount_volume"
	DrainVolume  remedy.Kind = "drain_volume"
	CopyVolume   remedy.Kind = "copy_volume"
	PauseNode    remedy.Kind = "pause_node"
	GiveUpVolume             = remedy.GiveUpVolume
)

// remedied is a row of Causes whose hint words its remedies.
func remedied(err error) cause { return cause{err, remedies()[err]} }

// remedies are those for causes of disks, room and quorum. A command that knows the vault's state may choose better ones.
func remedies() map[error]remedy.Plan {
	status := remedy.Command{"status"}
	renew := remedy.Command{"vault", "change", "--renew", "--phrase-file", "KIT"}
	lost := remedy.Remedy{Kind: GiveUpVolume, Destroys: true, Text: "if its disk is permanently lost, use --lost"}
	return map[error]remedy.Plan{
		object.ErrFull:     {situation.MoreSpace(situation.AskForSpace, "ask the operators for more space", "SIZE")},
		holders.ErrNoRoom:  {situation.MoreSpace(situation.AskForSpace, "ask those operators for more space", "SIZE")},
		holders.ErrLeaving: {{Kind: AwaitQuorum, Text: "ask one of them to take new data again, or have another operator admitted; " + remedy.Here + " names the step", Command: status}},
		shardrpc.ErrQuota: {{Kind: situation.AskForSpace, Text: "ask the owner for a larger quota",
			Command: remedy.Command{"vault", "device", "renew", "DEVICE", "--quota", "SIZE", "--phrase-file", "KIT"}}},
		shardrpc.ErrKeptRoom:   situation.ForKeptRoom("VAULT", true),
		charters.ErrUnfinished: {{Kind: RenewVotes, Text: "to end that, repeat this command when enough operators are up, or then run", Command: renew}},
		replica.ErrVotesLost:   {{Kind: RenewVotes, Text: "stored data can be restored; to allow backups again, the owner runs", Command: renew}},
		ledger.ErrFrozen:       {{Kind: RenewVotes, Text: "backups are stopped because a change of the vault was interrupted: its owner repeats that command, or runs", Command: renew}},
		nodeconfig.ErrVolumeHolds: {
			{Kind: DrainVolume, Text: "run " + remedy.Here + ", and wait until the volume is listed as drained",
				Command: remedy.Command{"node", "volume", "drain", "NAME"}},
			lost,
		},
		nodeconfig.ErrVolumeAway: {
			{Kind: DrainVolume, Text: "mount it again and drain it"},
			lost,
		},
		store.ErrPaused: {
			{Kind: MountVolume, Text: "mount the volume"},
			remedy.NewVolume("if it is lost"),
		},
		nodeconfig.ErrMainVolume: {
			{Kind: CopyVolume, Text: "to replace a disk that works: stop the node, copy volume/ in its folder to the new disk with cp -a, " +
				"mount that in its place, and start the node"},
			{Kind: PauseNode, Text: "to pause the node", Command: remedy.Command{"node", "pause", "--until", "TIME"}},
			remedy.NewVolume("only if the disk is lost, since its votes are discarded"),
		},
		object.ErrTooFewHolders: {{Kind: AwaitQuorum, Text: "try again when more nodes are up"}},
		object.ErrOutOfReach:    {{Kind: AwaitQuorum, Text: "try again when more nodes are up; " + remedy.Here + " says how many answer", Command: status}},
		object.ErrUnknownChunk:  {{Kind: AwaitQuorum, Text: "part of the index is out of reach; try again when more nodes are up"}},
		poll.ErrTooFewNodes:     {{Kind: AwaitQuorum, Text: "start more nodes, or wait until those that are down are back"}},
		poll.ErrNoQuorum:        {{Kind: AwaitQuorum, Text: "nothing was acknowledged; try again when more operators are up"}},
		poll.ErrUnsure:          {{Kind: AwaitQuorum, Text: "run the same command again when more nodes are up; " + remedy.Here + " says how many answer", Command: status}},
	}
}
