package exit

import (
	"holdfast/app/site"
	"holdfast/internal/remedy"
	"holdfast/node/identity"
	"holdfast/node/participants"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/networkrpc"
	"holdfast/p2p/shardrpc"
)

func hintNewInvitation() remedy.Remedy {
	return remedy.Stepf("ask an operator to run %v, and to send you the new line", remedy.Command{"network", "invite", "NAME"})
}

func hintJoin() remedy.Remedy {
	return remedy.Stepf("ask an operator for an invitation, and run %v", remedy.Command{"network", "join", "CODE"})
}

func hintJoinAndClaim() remedy.Remedy {
	return remedy.Stepf("stored data can be restored; to back up again, %v, then %v", hintJoin(), remedy.Command{"network", "claim", "--phrase-file", "KIT"})
}

// networkCauses are the refusals of a closed network. They go before the general causes that they come wrapped in.
func networkCauses() []cause {
	return []cause{
		{invitation.ErrNone, words("give the line that was sent to you, or a file that holds it")},
		{invitation.ErrMistyped, words("if the line was wrapped, put all of it in quotes, or save the message as a file and name that file")},
		{invitation.ErrSeveral, words("copy only the line that is meant for you")},
		{invitation.ErrVersion, words("install the version of holdfast that the inviter runs, and use the same line")},
		{invitation.ErrKind, words("ask the sender which command the line is for")},
		{invitation.ErrUsed, remedy.Plan{
			hintNewInvitation(),
			remedy.Stepf("tell the operator, who sees who did in %v", remedy.Command{"network", "status"}).When("if you did not use this one"),
		}},
		{invitation.ErrExpired, remedy.Plan{hintNewInvitation()}},
		{invitation.ErrUnknown, remedy.Plan{hintNewInvitation()}},
		{invitation.ErrInviter, remedy.Plan{hintNewInvitation()}},
		{invitation.ErrOther, words("leave out --operator, or ask for an invitation in the name of that key's operator")},
		{participants.ErrNotInvited, remedy.Planf("only the node that has made an invitation can withdraw it; whoever has joined is removed by vote: %v",
			remedy.Command{"network", "remove", "NAME"})},
		{participants.ErrOtherNetwork, words("to take part in a second network, set HOLDFAST_HOME to a new folder and run the same command again")},
		{participants.ErrUnreachable, remedy.Planf("the invitation is not used up; ask the inviter to run %v, then run the same command again", remedy.Command{"node", "doctor"})},
		{identity.ErrMoved, remedy.Plan{
			remedy.Stepf("repeat it. Then finish the move with --in on the new machine, and erase this folder once the node runs there").When("if the step with --out was cut off"),
			remedy.Stepf("to keep the node here instead: %v", remedy.Command{"node", "move", "--cancel"}),
		}},
		{identity.ErrArriving, remedy.Plan{
			remedy.Stepf("once the old machine has finished its step with --out, run %v", remedy.Command{"node", "move", "--in"}),
			remedy.Stepf("delete this folder").When("if the move was called off"),
		}},
		{site.ErrOtherParticipant, words("run the command on the invited machine, or set HOLDFAST_HOME to a new folder")},
		{site.ErrNoRoom, words("free some space, or name a folder on a larger disk with --dir")},
		{site.ErrListen, words("give --listen a free port and an address of this machine, or leave it out")},
		{site.ErrUnknownOwner, words("check the words against the kit, and that the kit names this network")},

		{pass.ErrNone, remedy.Planf("join one with %v, or make one with %v",
			remedy.Command{"network", "join", "CODE"}, remedy.Command{"network", "create", "NETWORK", "--name", "NAME", "--offer", "SIZE"})},
		{pass.ErrNoPass, remedy.Plan{hintJoin()}},
		{pass.ErrDamaged, remedy.Planf("existing vaults do not need the file; after removing it, %v", hintJoin())},
		{network.ErrStranger, remedy.Plan{hintJoin()}},
		{network.ErrRemoved, remedy.Planf("stored data can be restored; to store again, %v", hintJoin())},
		{shardrpc.ErrUnclaimed, remedy.Plan{hintJoinAndClaim()}},
		{shardrpc.ErrRemoved, remedy.Plan{hintJoinAndClaim()}},
		{shardrpc.ErrMerchantQuota, remedy.Planf("ask an operator for an invitation with a larger --quota and run %v, or delete snapshots with %v",
			remedy.Command{"network", "join", "CODE"}, remedy.Command{"forget"})},
		remedied(shardrpc.ErrKeptRoom),

		{participants.ErrOpen, remedy.Planf("an open network has no invitations; give others an address from %v", remedy.Command{"node", "status"})},
		{participants.ErrTerms, words(hintUsage)},
		{network.ErrName, words("choose another name")},
		{network.ErrAmbiguous, remedy.Planf("%v shows which is which", remedy.Command{"network", "status", "--verbose"})},
		{network.ErrDeparted, remedy.Planf("ask another operator; or stay, with %v", remedy.Command{"node", "drain", "--cancel"})},
		{network.ErrLast, remedy.Planf("invite another operator first: %v", remedy.Command{"network", "invite", "NAME"})},
		{network.ErrFull, remedy.Planf("remove participants that no longer take part: %v", remedy.Command{"network", "remove", "NAME"})},
		{networkrpc.ErrNoList, words("run the same command again when that node has reached another one")},
		{networkrpc.ErrStorage, words("that node's operator frees space on the disk of its folder; then run the same command again")},
	}
}
