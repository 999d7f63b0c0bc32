package site

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/admission"
	"holdfast/node/identity"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/networkrpc"
)

// Admissions says whose admission is missing. In an open network only the site's running node knows whom to ask.
func (s Site) Admissions(ctx context.Context) (admission.Overview, error) {
	v, err := s.Look(ctx, Patience)
	if errors.Is(err, pass.ErrNone) {
		return node.ViewAdmissions(ctx, s.Dir)
	}
	return v.Admissions, err
}

// Server returns the site's own server; zero without a node.
func (s Site) Server() ledger.Server {
	cert, _, err := identity.ReadCertificate(s.Dir)
	if err != nil {
		return ledger.Server{}
	}
	return cert.Server()
}

// admissionsIn asks the nodes that have answered a survey. The site's own server counts before its node has started.
func (s Site) admissionsIn(ctx context.Context, h *p2p.Host, l *network.List, answers []networkrpc.Report, wait time.Duration) admission.Overview {
	var nodes []ident.PublicKey
	for _, r := range answers {
		if r.Answered {
			nodes = append(nodes, r.Node)
		}
	}
	reports := admission.Ask(ctx, h, nodes, wait)
	own := s.Server()
	_, isListed := l.OfNode(own.Node)
	if isListed && !slices.Contains(nodes, own.Node) {
		reports = append(reports, admission.Report{Server: own, Stopped: true})
	}
	var newcomers []ledger.Server
	for _, r := range reports {
		if p, _ := l.Participant(r.Server.Operator); p.Votes() {
			newcomers = append(newcomers, r.Server)
		}
	}
	return admission.Summarize(reports, newcomers).InList(l)
}
