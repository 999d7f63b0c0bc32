package web

import (
	"cmp"
	"errors"
	"slices"

	"holdfast/app/invite"
	"holdfast/internal/errkind"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/mailrpc"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/mailbox"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/guardian"
)

// explain says in plain words what has failed, and what to do.
func explain(err error) phrase {
	if line, ok := errors.AsType[invitation.KindError](err); ok {
		keys := map[invitation.Kind]string{invitation.Guardian: "error_for_guardian", invitation.Recovery: "error_for_recovery", invitation.Address: "error_for_address"}
		return say(cmp.Or(keys[line.Got], "error_for_network"))
	}
	for _, known := range []struct {
		text   phrase
		causes []error
	}{
		{say("error_no_line"), []error{invitation.ErrNone, invitation.ErrMistyped, invitation.ErrSeveral}},
		{say("error_version"), []error{invitation.ErrVersion}},
		{say("error_spent"), []error{invitation.ErrUsed, invitation.ErrExpired, invite.ErrUnknown, invite.ErrWithdrawn}},
		{say("error_words"), []error{invite.ErrWords, invite.ErrNoAnswer}},
		{say("error_old_nodes"), []error{mailbox.ErrOld}},
		{say("error_address"), []error{mailrpc.ErrAddress}},
		{say("error_code"), []error{mailrpc.ErrCode}},
		{say("error_many_keys"), []error{guardian.ErrManyKeys}},
		{say("error_carried_out"), []error{requests.ErrCarriedOut}},
		{say("error_no_say"), []error{requests.ErrNoSay}},
		{say("error_request_ended"), []error{requests.ErrNoRequest, requests.ErrNothingReleased, ledger.ErrSettled}},
		{say("next_locked_out"), []error{ledger.ErrRevoked}},
		{say("error_unnoted"), []error{invite.ErrUnnoted}},
	} {
		if slices.ContainsFunc(known.causes, func(cause error) bool { return errors.Is(err, cause) }) {
			return known.text
		}
	}
	if denial.Silence(err) && !denial.In(err) {
		return say("error_network")
	}
	if kind := errkind.Of(err); kind != errkind.None {
		return say("do_failed").followedBy(sayKindOfError(kind))
	}
	return say("error_other")
}

// sayKindOfError has the sentence of the exit code that a command would end with.
func sayKindOfError(kind errkind.Kind) phrase {
	return sayKind("exit", map[errkind.Kind]string{
		errkind.NoVault: "no_vault", errkind.Busy: "busy", errkind.NoRight: "no_right", errkind.Full: "full", errkind.Network: "network",
		errkind.OutOfReach: "data_out_of_reach", errkind.Lost: "data_lost", errkind.Integrity: "integrity", errkind.Invalid: "usage",
		errkind.WrongPhrase: "wrong_phrase", errkind.Forbidden: "retention", errkind.Clock: "clock",
	}[kind])
}

// causeOf is the text of an error, for the technical details; empty for nil.
func causeOf(err error) string {
	if err == nil {
		return ""
	}
	return foreign(err.Error())
}
