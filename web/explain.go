package web

import (
	"errors"
	"slices"

	"holdfast/app/invite"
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
	var foreignLine invitation.KindError
	if errors.As(err, &foreignLine) {
		switch foreignLine.Got {
		case invitation.Guardian:
			return say("error_for_guardian")
		case invitation.Recovery:
			return say("error_for_recovery")
		case invitation.Address:
			return say("error_for_address")
		}
		return say("error_for_network")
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
	return say("error_other")
}
