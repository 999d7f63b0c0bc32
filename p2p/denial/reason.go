// Package denial tells a node that answers and refuses from one that is down, and words its reason. It decides
// nothing: for a quorum, both count the same.
package denial

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// In reports whether some node has answered and refused, in an error that may be about many.
func In(err error) bool {
	return errors.As(err, new(*rpc.Refusal)) || errors.As(err, new(*Error)) ||
		isAny(err, rpc.ErrBusy, p2p.ErrRefused, p2p.ErrNetwork, p2p.ErrCertificate, p2p.ErrAdmission, p2p.ErrTwoOperators, p2p.ErrHello)
}

// Silence reports whether some node has not answered.
func Silence(err error) bool {
	return isAny(err, p2p.ErrUnreachable, rpc.ErrTimeout, context.DeadlineExceeded)
}

// Reason says why one node has refused, or why its answer was of no use. It is empty if there was no answer.
func Reason(err error) string {
	said, refused := errors.AsType[*rpc.Refusal](err)
	sentence := sentenceOf(err)
	switch {
	case refused && sentence == "":
		return said.Error()
	case refused && said.Detail != "":
		return sentence + " (it says: " + said.Detail + ")"
	case sentence == "" && In(err):
		return err.Error()
	}
	return sentence
}

func sentenceOf(err error) string {
	switch {
	case isAny(err, ledgerrpc.ErrForgotten):
		return "the node has lost its votes"
	case isAny(err, ledgerrpc.ErrUnknownVault, shardrpc.ErrUnknownVault):
		return "the node does not know the vault"
	case isAny(err, ledger.ErrNotMember, ident.ErrSignature):
		return "the node has another vote key"
	case isAny(err, ledger.ErrCharter):
		return "the node has another version of the vault's rules"
	case isAny(err, ledgerrpc.ErrPaused, shardrpc.ErrPaused):
		return "the node's disk is missing or paused"
	case isAny(err, ledgerrpc.ErrNotFound, shardrpc.ErrNotFound):
		return "the node does not have the data"
	case isAny(err, ledgerrpc.ErrCorrupt, shardrpc.ErrCorrupt):
		return "the node's copy is corrupt"
	case isAny(err, ledgerrpc.ErrLied, shardrpc.ErrLied):
		return "the node has sent corrupt data"
	case isAny(err, shardrpc.ErrFull):
		return "the node has no space left"
	case isAny(err, ledgerrpc.ErrFull):
		return "the node has reached a limit"
	case isAny(err, rpc.ErrBusy):
		return "the node is busy"
	}
	return ""
}

func isAny(err error, kinds ...error) bool {
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}
