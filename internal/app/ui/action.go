package ui

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"holdfast/internal/network/invitation"
	"holdfast/internal/network/mailbox"
	"holdfast/internal/vault/invite"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/mailrpc"
	"holdfast/vault/guardian"
	"holdfast/vault/requests"
)

// action is the work behind a button. Without an error, a zero concern means that the page itself shows the result.
type action func(context.Context, *task) (concern, error)

// act starts an action and goes back to its page, which shows the template "outcome". A second press does
// nothing while the first is running. An action must not use the request.
func (s *Server) act(w http.ResponseWriter, r *http.Request, key taskKey, title phrase, work action) {
	t := &task{view: taskView{Title: title}}
	s.start(key, t, func(ctx context.Context) concern {
		result, err := work(ctx, t)
		if err != nil {
			t.log(err.Error())
			return concern{Tone: bad, Text: explain(err)}
		}
		return result
	})
	s.goBack(w, r)
}

// latest returns the task of a kind that was started last, among those with some names or else among all.
func (s *Server) latest(kind string, names ...string) (last *taskView) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, t := range s.tasks {
		if key.kind != kind || len(names) > 0 && !slices.Contains(names, key.name) {
			continue
		}
		if v := t.snapshot(); last == nil || v.Started.After(last.Started) {
			last = v
		}
	}
	return last
}

func refusal(text phrase) (concern, error) { return concern{Tone: bad, Text: text}, nil }

// explain says in plain words what has failed, and what to do.
func explain(err error) phrase {
	var foreignLine invitation.KindError
	if errors.As(err, &foreignLine) {
		switch foreignLine.Got {
		case invitation.Guardian:
			return say("error_for_guardian")
		case invitation.Recovery:
			return say("error_for_recovery")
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
		{say("error_network"), []error{p2p.ErrUnreachable, context.DeadlineExceeded}},
	} {
		if slices.ContainsFunc(known.causes, func(cause error) bool { return errors.Is(err, cause) }) {
			return known.text
		}
	}
	return say("error_other")
}
