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
		{invitation.ErrNone, Usage, "give the line that was sent to you, or a file that holds it"},
		{invitation.ErrMistyped, Usage, "if the line was wrapped, put all of it in quotes, or save the message as a file and name that file"},
		{invitation.ErrSeveral, Usage, "copy only the line that is meant for you"},
		{invitation.ErrVersion, Config, "install the version of holdfast that the inviter runs, and use the same line"},
		{invitation.ErrKind, Usage, "ask the sender which command the line is for"},
		{invitation.ErrUsed, NoRight, hintNewInvitation + "; if you did not use this one, tell the operator, who sees who did in holdfast network status"},
		{invitation.ErrExpired, NoRight, hintNewInvitation},
		{invitation.ErrUnknown, NoRight, hintNewInvitation},
		{invitation.ErrInviter, NoRight, hintNewInvitation},
		{invitation.ErrOther, NoRight, "leave out --operator, or ask for an invitation in the name of that key's operator"},
		{participants.ErrNotInvited, Usage, "only the node that has made an invitation can withdraw it; whoever has joined is removed by vote: holdfast network remove NAME"},
		{participants.ErrOtherNetwork, Config, "to take part in a second network, set HOLDFAST_HOME to a new folder and run the same command again"},
		{participants.ErrUnreachable, Network, "the invitation is not used up; ask the inviter to run holdfast node doctor, then run the same command again"},
		{identity.ErrMoved, Config, "if the step with --out was cut off, repeat it. Then finish the move with --in on the new machine, " +
			"and erase this folder once the node runs there; " +
			"to keep the node here instead: holdfast node move --cancel"},
		{identity.ErrArriving, Config, "once the old machine has finished its step with --out, run holdfast node move --in; if the move was called off, delete this folder"},
		{site.ErrOtherParticipant, Usage, "run the command on the invited machine, or set HOLDFAST_HOME to a new folder"},
		{site.ErrNoRoom, Full, "free some space, or name a folder on a larger disk with --dir"},
		{site.ErrListen, Config, "give --listen a free port and an address of this machine, or leave it out"},
		{site.ErrUnknownOwner, WrongPhrase, "check the words against the kit, and that the kit names this network"},

		{pass.ErrNone, Config, "join one with holdfast network join CODE, or make one with holdfast network create NETWORK --name NAME --offer SIZE"},
		{pass.ErrNoPass, NoRight, hintJoin},
		{pass.ErrDamaged, Config, "existing vaults do not need the file; after removing it, " + hintJoin},
		{network.ErrStranger, NoRight, hintJoin},
		{network.ErrRemoved, NoRight, "stored data can be restored; to store again, " + hintJoin},
		{shardrpc.ErrUnclaimed, NoRight, hintJoinAndClaim},
		{shardrpc.ErrRemoved, NoRight, hintJoinAndClaim},
		{shardrpc.ErrMerchantQuota, Full, "delete snapshots with holdfast forget, or ask an operator for an invitation with a larger --quota and run holdfast network join CODE"},
		remedied(shardrpc.ErrKeptRoom, Full),

		{participants.ErrOpen, Usage, "an open network has no invitations; give others an address from holdfast node status"},
		{participants.ErrTerms, Usage, hintUsage},
		{network.ErrName, Usage, "choose another name"},
		{network.ErrAmbiguous, Usage, "holdfast network status --verbose shows which is which"},
		{network.ErrDeparted, NoRight, "ask another operator; or stay, with holdfast node drain --cancel"},
		{network.ErrLast, Usage, "invite another operator first: holdfast network invite NAME"},
		{network.ErrFull, Full, "remove participants that no longer take part: holdfast network remove NAME"},
		{networkrpc.ErrNoList, Network, "run the same command again when that node has reached another one"},
		{networkrpc.ErrStorage, Full, "that node's operator frees space on the disk of its folder; then run the same command again"},
	}
}
