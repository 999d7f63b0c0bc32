package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/policy"
	"holdfast/node/relocate"
)

const (
	moveAbsence  = 24 * time.Hour // that the other nodes are told
	moveStopWait = 30 * time.Second
	moveSayEvery = 30 * time.Second
)

// moveOut runs the steps on the old machine.
func (m *moveFlags) moveOut(ctx context.Context, a *cli.App) error {
	t, err := m.target()
	if err != nil {
		return err
	}
	config, err := nodeconfig.ReadConfig(m.dir)
	if err != nil {
		return err
	}
	if t.host != "" {
		t.options = sshOptions(ctx, t.host)
	}
	link, err := t.dial(ctx, a, m.dir)
	if err != nil {
		return err
	}
	s, _ := node.Ask(ctx, m.dir) // a node that does not run has no notes
	copied, err := m.send(ctx, a, t, link)
	_ = link.close() // the sender has been told of any failure there
	result := moveMessage{Stage: "sealed", Dir: m.dir, To: m.to, Bytes: copied.Bytes, Next: t.moveIn()}
	switch {
	case errors.Is(err, relocate.ErrArrived):
		endStep(a, result, "the node has already moved to "+m.to)
	case err != nil:
		return t.explain(ctx, err)
	case m.out:
		if copied.Unread > 0 {
			a.Warn("%s could not be read here; the network rebuilds what the moved node lacks", prose.Plural(copied.Unread, "shard"))
		}
		endStep(a, result, "the node is stopped and sealed here, and "+m.to+" has all of it", notesOfMove(s, t)...)
	default:
		warnOfOutsideFiles(a, m.dir, config)
		result.Stage, result.Next = "copied", a.Sprintf("%v", m.outCommand())
		endStep(a, result, fmt.Sprintf("copied %s of shards to %s%s", prose.FormatSize(copied.Bytes), m.to,
			prose.Mark(!identity.IsSealed(m.dir), ", without keys; the node can go on running")))
	}
	return nil
}

// send copies the shards first also with --out, so that little is left for the time in which the node is down.
func (m *moveFlags) send(ctx context.Context, a *cli.App, t moveTarget, link moveLink) (relocate.Copied, error) {
	sender, err := relocate.Connect(ctx, m.dir, t.volumes, link.in, link.out)
	if err != nil {
		return relocate.Copied{}, err
	}
	said := time.Now()
	sender.Progress = func(sent, total int64) {
		if time.Since(said) >= moveSayEvery {
			said = time.Now()
			a.Say("copying: %s of %s", prose.FormatSize(sent), prose.FormatSize(total))
		}
	}
	first, err := sender.Copy(ctx)
	if err != nil || !m.out {
		return first, err
	}
	if h, homeless := cli.Home(); homeless == nil {
		if err := (site.Site{Home: h.Dir, Dir: m.dir}).PackPass(); err != nil {
			a.Warn("this machine's pass for the network stays here, so the new one cannot make a vault without an invitation: %v", err)
		}
	}
	if err := sender.Check(ctx); err != nil {
		return first, err
	}
	if err := m.stopNode(ctx, a); err != nil {
		return first, err
	}
	last, err := sender.Finish(ctx)
	if err != nil {
		a.Warn("the node is stopped until this command has succeeded; to keep it here instead: %v", remedy.Command{"node", "move", "--cancel"})
	}
	last.Bytes += first.Bytes
	return last, err
}

// stopNode announces an absence, and ends the node and its service.
func (m *moveFlags) stopNode(ctx context.Context, a *cli.App) error {
	if s, err := node.Ask(ctx, m.dir); !errors.Is(err, node.ErrNotRunning) {
		_ = site.Site{Dir: m.dir}.ProveNeighbours(ctx) // node doctor tells a node that finds no other what to do
		if err := m.announceMove(ctx, movingNode{dir: m.dir, now: a.Clock}, s.State == node.StateAway); err != nil {
			return err
		}
	}
	service, err := thisnode.ServiceOf(m.dir, os.Geteuid() != 0)
	if err != nil {
		return err
	}
	for _, from := range unattended.SchedulersWith(ctx, service) {
		if err := thisnode.StopService(ctx, service, from, from.RemoveService); err != nil {
			return err
		}
		unattended.RemoveProgramCopy(service)
	}
	limited, cancel := context.WithTimeout(ctx, moveStopWait)
	defer cancel()
	if err = relocate.Stop(limited, m.dir); errors.Is(err, nodeconfig.ErrRunning) {
		return exit.WithRemedy(err, exit.Busy, remedy.Stepf("end process %d, and whatever starts it again; then: %v", node.PID(m.dir), m.outCommand()))
	}
	return err
}

// announceMove returns nil if the node may stop. A refused move leaves an absence that was announced before as it is.
func (m *moveFlags) announceMove(ctx context.Context, n movingNode, isAway bool) (err error) {
	switch {
	case m.force:
		if err := n.Announce(ctx); !errors.Is(err, errUnannounced) {
			return err
		}
		return nil
	case isAway:
		if err = n.CanStop(ctx); err == nil {
			err = n.Announce(ctx)
		}
	default:
		err = relocate.TakeTurn(ctx, n)
	}
	if errors.Is(err, errCannotStop) || errors.Is(err, errUnannounced) {
		return exit.WithRemedy(err, exit.CannotStop,
			remedy.Stepf("%v says why", remedy.Command{"node", "can-stop"}),
			remedy.Stepf("if backups may pause until the node runs again: %v", m.outCommand().With("--force")))
	}
	return err
}

var errUnannounced = errors.New("the node has not announced its absence")

// movingNode is the relocate.Presence of the node that runs in dir.
type movingNode struct {
	dir string
	now func() time.Time
}

func (n movingNode) CanStop(ctx context.Context) error {
	if report, err := node.CanStop(ctx, n.dir, nil); err != nil || !report.Can {
		return errors.Join(errCannotStop, err)
	}
	return nil
}

func (n movingNode) Announce(ctx context.Context) error {
	if err := policy.Pause(n.dir, n.now().Add(moveAbsence), "moving to another machine", n.now()); err != nil {
		return err
	}
	isAway := func(s node.Status) bool { return s.State == node.StateAway || s.State == node.StatePaused }
	if err := node.Await(ctx, n.dir, takenWithin, isAway); err != nil {
		return fmt.Errorf("%w: %w", errUnannounced, err)
	}
	return nil
}

func (n movingNode) Withdraw() error { return policy.Resume(n.dir) }

// outCommand needs no --volume, since the new folder has noted the paths.
func (m *moveFlags) outCommand() remedy.Command {
	return remedy.Command{"node", "move", "--to", m.to}.WithIf(m.program != usualProgram, "--remote-program", m.program).With("--out")
}

func notesOfMove(s node.Status, t moveTarget) []string {
	notes := []string{"keep this folder until the node runs there; the operator's key, vaults and jobs of this machine have not moved"}
	if s.Reach.SoleEntrance {
		notes = append(notes, "only this node has an open port; if its address changes, run node address on the new machine, and send that line to the others")
	}
	if t.host == "" {
		notes = append(notes, "run the next command on the new machine, with the path that the folder has there")
	}
	return notes
}

// warnOfOutsideFiles names the files that node.toml needs, and that a move does not take along.
func warnOfOutsideFiles(a *cli.App, dir string, c nodeconfig.Config) {
	for _, path := range append(c.Notify.Files(), c.Roster) {
		if path != "" && !filepath.IsLocal(path) {
			a.Warn("%s names %s; put that file at the same path on the new machine", filepath.Join(dir, nodeconfig.ConfigName), path)
		}
	}
}
