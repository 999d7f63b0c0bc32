package exit

import (
	"holdfast/app/site"
	"holdfast/node/identity"
	"holdfast/node/participants"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/networkrpc"
	"holdfast/p2p/shardrpc"
)

const (
	hintNewInvitation = "ask an operator to run holdfast network invite NAME, and to send you the new line"
	hintJoin          = "ask an operator for an invitation, and run holdfast network join CODE"
	hintJoinAndClaim  = "stored data can be restored; to back up again, " + hintJoin + ", then holdfast network claim --phrase-file KIT"
)

// networkCauses are the refusals of a closed network. They go before the general causes that they come wrapped in.
func networkCauses() []cause {
	return []cause{
		{invitation.ErrNone, "give the line that was sent to you, or a file that holds it"},
		{invitation.ErrMistyped, "if the line was wrapped, put all of it in quotes, or save the message as a file and name that file"},
		{invitation.ErrSeveral, "copy only the line that is meant for you"},
		{invitation.ErrVersion, "install the version of holdfast that the inviter runs, and use the same line"},
		{invitation.ErrKind, "ask the sender which command the line is for"},
		{invitation.ErrUsed, hintNewInvitation + "; if you did not use this one, tell the operator, who sees who did in holdfast network status"},
		{invitation.ErrExpired, hintNewInvitation},
		{invitation.ErrUnknown, hintNewInvitation},
		{invitation.ErrInviter, hintNewInvitation},
		{invitation.ErrOther, "leave out --operator, or ask for an invitation in the name of that key's operator"},
		{participants.ErrNotInvited, "only the node that has made an invitation can withdraw it; whoever has joined is removed by vote: holdfast network remove NAME"},
		{participants.ErrOtherNetwork, "to take part in a second network, set HOLDFAST_HOME to a new folder and run the same command again"},
		{participants.ErrUnreachable, "the invitation is not used up; ask the inviter to run holdfast node doctor, then run the same command again"},
		{identity.ErrMoved, "if the step with --out was cut off, repeat it. Then finish the move with --in on the new machine, " +
			"and erase this folder once the node runs there; " +
			"to keep the node here instead: holdfast node move --cancel"},
		{identity.ErrArriving, "once the old machine has finished its step with --out, run holdfast node move --in; if the move was called off, delete this folder"},
		{site.ErrOtherParticipant, "run the command on the invited machine, or set HOLDFAST_HOME to a new folder"},
		{site.ErrNoRoom, "free some space, or name a folder on a larger disk with --dir"},
		{site.ErrListen, "give --listen a free port and an address of this machine, or leave it out"},
		{site.ErrUnknownOwner, "check the words against the kit, and that the kit names this network"},

		{pass.ErrNone, "join one with holdfast network join CODE, or make one with holdfast network create NETWORK --name NAME --offer SIZE"},
		{pass.ErrNoPass, hintJoin},
		{pass.ErrDamaged, "existing vaults do not need the file; after removing it, " + hintJoin},
		{network.ErrStranger, hintJoin},
		{network.ErrRemoved, "stored data can be restored; to store again, " + hintJoin},
		{shardrpc.ErrUnclaimed, hintJoinAndClaim},
		{shardrpc.ErrRemoved, hintJoinAndClaim},
		{shardrpc.ErrMerchantQuota, "ask an operator for an invitation with a larger --quota and run holdfast network join CODE, or delete snapshots with holdfast forget"},
		remedied(shardrpc.ErrKeptRoom),

		{participants.ErrOpen, "an open network has no invitations; give others an address from holdfast node status"},
		{participants.ErrTerms, hintUsage},
		{network.ErrName, "choose another name"},
		{network.ErrAmbiguous, "holdfast network status --verbose shows which is which"},
		{network.ErrDeparted, "ask another operator; or stay, with holdfast node drain --cancel"},
		{network.ErrLast, "invite another operator first: holdfast network invite NAME"},
		{network.ErrFull, "remove participants that no longer take part: holdfast network remove NAME"},
		{networkrpc.ErrNoList, "run the same command again when that node has reached another one"},
		{networkrpc.ErrStorage, "that node's operator frees space on the disk of its folder; then run the same command again"},
	}
}
