package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/drain"
	"holdfast/node/policy"
)

// drainDownTo is one run of node drain --down-to.
type drainDownTo struct {
	*cli.App
	Dir            string
	DryRun, NoWait bool

	size int64
}

var (
	errNothingMoves = errors.New("no space would return, so no drain was started")
	errDrainsWholly = errors.New("the node is draining all of its shards")
	errStalled      = errors.New("some shards did not move")
)

// Run drains down to a size, as it was typed.
func (p drainDownTo) Run(ctx context.Context, size string) (err error) {
	if p.size, err = cli.ParseSize(size); err != nil {
		return err
	}
	if p.size > 0 && !strings.ContainsFunc(size, unicode.IsLetter) {
		return exit.BadValuef("down-to", "%s has no unit; write a size such as 3TB", size)
	}
	if err := thisnode.NeedDir(p.Dir); err != nil {
		return err
	}
	return p.start(ctx)
}

func (p drainDownTo) start(ctx context.Context) error {
	s, err := node.Ask(ctx, p.Dir)
	switch {
	case err != nil:
		return err
	case s.State == node.StateDraining || s.Drain != nil:
		return exit.WithRemedy(errDrainsWholly, exit.Failed, remedy.Stepf("to keep a part, first run %v", remedy.Command{"node", "drain", "--cancel"}))
	case s.State == node.StateAway:
		return exit.WithRemedy(errors.New("the node has announced an absence"), exit.Failed, remedy.Stepf("end it first: %v", remedy.Command{"node", "resume"}))
	}
	d := s.PartialDrain
	isUnderWay := d != nil && !d.Done && d.DownTo == p.size
	if isUnderWay && !p.DryRun {
		return p.follow(ctx, d.Since)
	}
	f, err := node.ForecastDrain(ctx, p.Dir, p.size)
	if errors.Is(err, node.ErrNotReady) && s.Version != node.Version() {
		return exit.WithRemedy(err, exit.Failed, remedy.Stepf("the running node is of another version; restart it: %v", remedy.Command{"node", "restart"}))
	}
	if err != nil {
		return err
	}
	printForecast(p.App, f)
	if f.Movable == 0 && f.Going == 0 && len(f.Obstacles) > 0 {
		return exit.WithHint(errNothingMoves, exit.Failed, obstacleHint(f.Obstacles[0].Kind))
	}
	if p.DryRun {
		return nil
	}
	if f.Movable == 0 {
		return p.endEarlier(s)
	}
	since := p.Clock()
	if err := policy.DrainDownTo(p.Dir, p.size, since); err != nil {
		return err
	}
	return p.follow(ctx, since)
}

// endEarlier keeps a drain to a smaller size from going on.
func (p drainDownTo) endEarlier(s node.Status) error {
	if s.PartialDrain == nil || s.PartialDrain.Done {
		return nil
	}
	return policy.DrainDownTo(p.Dir, p.size, p.Clock())
}

// takenUpWithin is how long a running node may take to begin a drain.
const takenUpWithin = 2 * time.Minute

// askEvery is how often progress is asked for.
const askEvery = 500 * time.Millisecond

// follow prints progress until the shards have moved.
func (p drainDownTo) follow(ctx context.Context, since time.Time) error {
	tick := time.NewTicker(askEvery)
	defer tick.Stop()
	deadline, moved := time.Now().Add(takenUpWithin), int64(-1)
	for {
		s, err := node.Ask(ctx, p.Dir)
		d, hasBegun := s.PartialDrain, moved >= 0
		isOurs := d != nil && d.Since.Equal(since)
		switch {
		case errors.Is(err, node.ErrNotRunning):
			return exit.WithRemedy(err, exit.Failed, remedy.Stepf("the drain continues when the node runs: %v", remedy.Command{"node", "run"}))
		case err != nil && ctx.Err() == nil && !errors.Is(err, node.ErrSilent):
			return err
		case err != nil:
		case !isOurs && hasBegun:
			return exit.WithRemedy(errors.New("the drain was cancelled or replaced"), exit.Failed, remedy.Stepf("%v shows what the node does now", remedy.Command{"node", "status"}))
		case !isOurs && time.Now().After(deadline):
			return exit.WithRemedy(errors.New("the node has not begun the drain"), exit.Failed, remedy.Stepf("%v shows what keeps it", remedy.Command{"node", "status"}))
		case !isOurs:
		case d.Done || p.NoWait:
			return p.end(*d)
		case d.Moved != moved:
			moved = d.Moved
			p.progress(*d)
		}
		select {
		case <-ctx.Done():
			return exit.WithRemedy(ctx.Err(), exit.Interrupted,
				remedy.Stepf("the drain continues; run the same command to follow it, or %v to stop it", remedy.Command{"node", "drain", "--cancel"}))
		case <-tick.C:
		}
	}
}

func (p drainDownTo) progress(d drain.PartialStatus) {
	p.Report(partialDrainMessage{d}, func() { p.Say("%s", partialDrainText(d)) })
}

func (p drainDownTo) end(d drain.PartialStatus) error {
	p.Report(partialDrainMessage{d}, func() { p.PrintSentence(partialDrainText(d) + "; the node stays in service") })
	switch short := d.Needed - d.Moved; {
	case !d.Done:
		p.Say("follow it with %v", remedy.Command{"node", "status"})
	case short > 0 && d.Stalled:
		return exit.WithRemedy(errStalled, exit.Failed,
			remedy.Stepf("ask the vaults' owners to run %v, and check that the other nodes accept these vaults; then run this command again", remedy.Command{"status"}))
	case short > 0:
		p.Say("the node keeps about %s, since no more can move", prose.FormatSize(d.DownTo+short))
	}
	return nil
}

// partialDrainText says how far a partial drain is.
func partialDrainText(d drain.PartialStatus) string {
	switch {
	case !d.Done:
		return fmt.Sprintf("draining down to %s: %s of %s have moved", prose.FormatSize(d.DownTo), prose.FormatSize(d.Moved), prose.FormatSize(d.Needed))
	case d.Moved == 0:
		return "no shard has moved"
	}
	return fmt.Sprintf("%s have moved, and their space returns by %s", prose.FormatSize(d.Moved), dayOf(d.FreedBy))
}

func dayOf(t time.Time) string { return t.Local().Format(time.DateOnly) }

// partialDrainMessage is printed by node drain --down-to whenever the progress changes, and at the end.
type partialDrainMessage struct {
	drain.PartialStatus
}

func (partialDrainMessage) MessageType() string { return "node_partial_drain" }
