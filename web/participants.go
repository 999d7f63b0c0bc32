package web

import (
	"context"
	"errors"
	"time"

	"holdfast/app/site"
	"holdfast/p2p/network/pass"
)

const networkEvery = time.Minute

type participantsView struct {
	Name   string
	View   site.View // without rows in an open network
	Unread string    // in English
}

func (s *Server) participants() participantsView {
	a := s.network.ask(s, question[participantsView]{every: networkEvery, work: s.askNetwork}, patience)
	if a.Err != nil {
		return participantsView{Unread: causeOf(a.Err)}
	}
	return a.Value
}

func (c Config) lookAtNetwork(ctx context.Context) (participantsView, error) {
	v, err := site.Site{Home: c.Home.Dir, Dir: c.NodeDir}.Look(ctx, site.Patience)
	switch {
	case errors.Is(err, pass.ErrNone):
		return participantsView{}, nil
	case err != nil:
		return participantsView{}, err
	}
	return participantsView{Name: v.List.Name(), View: v}, nil
}
