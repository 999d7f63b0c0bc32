package web

import (
	"context"
	"errors"
	"time"

	"holdfast/app/site"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/admission"
	"holdfast/node/backupwatch"
	"holdfast/p2p/network/pass"
)

// How often the other participants are asked.
const (
	networkEvery     = 15 * time.Second // while their table is shown
	networkMarkEvery = time.Minute      // for the side bar
)

type participantsView struct {
	Name       string
	View       site.View     // without rows in an open network
	Server     ledger.Server // this machine's
	Admissions admission.Overview

	backups *backupwatch.Report // with what other members say; nil unless the node has told that
}

func (s *Server) participants(wait time.Duration) answer[participantsView] {
	q := question[participantsView]{every: networkEvery, work: s.askNetwork}
	if wait == 0 {
		q.every = networkMarkEvery
	}
	return s.network.ask(s, q, wait)
}

// participantVault is a row about the backups of a participant, as this machine's node sees it.
type participantVault struct {
	backupwatch.Row
	ShortID    string
	Tone       tone // of its state
	MarginText phrase
}

func participantVaults(r *backupwatch.Report) (rows []participantVault) {
	for _, found := range r.Rows() {
		row := participantVault{Row: found, ShortID: backupwatch.ShortID(found.ID), Tone: still}
		switch {
		case row.State == backupwatch.OnTime:
			row.Tone = sound
		case row.State == backupwatch.Silent:
			row.Tone = bad
		case row.State.NeedsPerson():
			row.Tone = watch
		}
		if row.Margin != nil {
			row.MarginText = marginText(*row.Margin)
		}
		if row.LacksMargin() {
			row.MarginText = say("margin_low", "numbers", row.MarginText)
		}
		rows = append(rows, row)
	}
	return rows
}

func (c Config) lookAtNetwork(ctx context.Context) (participantsView, error) {
	here := site.Site{Home: c.Home.Dir, Dir: c.NodeDir}
	v, err := here.Look(ctx, site.Patience)
	switch {
	case errors.Is(err, pass.ErrNone):
		admissions, _ := node.ViewAdmissions(ctx, c.NodeDir) // the node's status says why it does not answer
		return participantsView{Server: here.Server(), Admissions: admissions}, nil
	case err != nil:
		return participantsView{}, err
	}
	view := participantsView{Name: v.List.Name(), View: v, Server: here.Server(), Admissions: v.Admissions}
	if v.HasNode {
		outlook, _ := node.AskOutlook(ctx, c.NodeDir) // the node's status has the rest, and says why it does not answer
		view.backups = outlook.Backups
	}
	return view, nil
}
