package nodecmd

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/node/nodeconfig"
	"holdfast/node/policy"
	"holdfast/node/relocate"
)

// moveMessage is printed by each step of node move.
type moveMessage struct {
	Stage string `json:"stage"`        // copied, sealed, arrived or cancelled
	Dir   string `json:"dir"`          // the node's folder
	To    string `json:"to,omitempty"` // the value of --to
	Bytes int64  `json:"bytes"`        // that this step has sent
	Next  string `json:"next"`         // the command to run next
}

func (moveMessage) MessageType() string { return "node_move" }

// moveFlags are those of all steps of a move.
type moveFlags struct {
	dir, to, program         string
	volumes                  []string
	out, in, cancel, receive bool
	force, noService         bool
	listen, announce         []string
	setsAnnounce             bool
}

func nodeMove(a *cli.App) *cobra.Command {
	var m moveFlags
	c := &cobra.Command{
		Use: "move (--to TARGET [--out] | --in | --cancel)", Short: "move a node to another machine, with its keys, votes and shards", Args: cli.Exactly(0),
		Long: "The node keeps its identity, so its vaults' owners need to do nothing. TARGET is HOST or HOST:FOLDER, which\n" +
			"is reached by ssh and needs holdfast, or the path of a folder on a mounted disk.\n\n" +
			"--to copies the shards, without keys, while the node runs. With --out, it then stops the node, seals its\n" +
			"folder so that it cannot start again, and copies the rest. --in, on the new machine, compares the copy\n" +
			"with the sealed folder, and starts the node. Each step can be repeated after an interruption.",
		Example: "  holdfast node move --to s6\n  holdfast node move --to s6 --out\n  ssh s6 holdfast node move --in",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := m.check(c.Flags()); err != nil {
				return err
			}
			m.setsAnnounce = c.Flags().Changed("announce")
			return explainMove(m.run(c.Context(), a))
		},
	}
	f := c.Flags()
	thisnode.DirFlag(c, &m.dir)
	f.StringVar(&m.to, "to", "", "copy the node to HOST, HOST:FOLDER or a folder's path; the folder must be new or empty")
	f.BoolVar(&m.out, "out", false, "with --to: stop the node, seal its folder, and copy the rest")
	f.StringArrayVar(&m.volumes, "volume", nil, "with --to: NAME=PATH puts an extra volume on another disk there (default: within the new folder)")
	f.StringVar(&m.program, "remote-program", usualProgram, "with --to HOST: the command that runs this program there, such as 'sudo holdfast'")
	f.BoolVar(&m.in, "in", false, "on the new machine: check the copy, and start the node")
	f.StringSliceVar(&m.listen, "listen", nil, "with --in: "+thisnode.ListenForms+" (default: the old ones, if this machine has them)")
	f.StringSliceVar(&m.announce, "announce", nil, "with --in: the node's public address (multiaddr), or '' for none (default: the old one)")
	f.BoolVar(&m.noService, "no-service", false, "with --in: neither install a service nor start the node")
	f.BoolVar(&m.cancel, "cancel", false, "unseal the old folder, unless the keys have left it")
	f.BoolVar(&m.force, "force", false, "with --out: stop the node even if a vault needs it now; with --cancel: unseal although the keys have left")
	f.BoolVar(&m.receive, "receive", false, "take a copy from standard input; --to HOST runs this there")
	return c
}

// check wants one step, and only the flags of that step.
func (m *moveFlags) check(f *pflag.FlagSet) error {
	steps := slices.DeleteFunc([]string{"to", "in", "cancel", "receive"}, func(name string) bool { return !f.Changed(name) })
	isChosen := m.to != "" || m.in || m.cancel || m.receive
	if len(steps) != 1 || !isChosen {
		return exit.WithRemedy(errors.New("give one of --to, --in and --cancel"), exit.Usage, remedy.Stepf("a move begins on the old machine: %v",
			remedy.Command{"node", "move", "--to", "HOST"}))
	}
	for _, rule := range [][2]string{{"out", "to"}, {"volume", "to"}, {"remote-program", "to"}, {"listen", "in"}, {"announce", "in"}, {"no-service", "in"}} {
		if f.Changed(rule[0]) && steps[0] != rule[1] {
			return exit.Usagef("--%s needs --%s", rule[0], rule[1])
		}
	}
	if m.force && !m.out && !m.cancel {
		return exit.Usagef("--force needs --out or --cancel")
	}
	return thisnode.NeedDir(m.dir)
}

func (m *moveFlags) run(ctx context.Context, a *cli.App) error {
	switch {
	case m.receive:
		_ = relocate.Receive(ctx, m.dir, a.In, a.Out) // the old machine prints the failure
		return nil
	case m.in:
		return m.moveIn(ctx, a)
	case m.cancel:
		return m.cancelMove(ctx, a)
	}
	return m.moveOut(ctx, a)
}

func (m *moveFlags) cancelMove(ctx context.Context, a *cli.App) error {
	if err := relocate.Cancel(ctx, m.dir, m.force); err != nil {
		return err
	}
	if err := policy.Resume(m.dir); err != nil {
		return err
	}
	endStep(a, moveMessage{Stage: "cancelled", Dir: m.dir, Next: a.Sprintf("%v", remedy.Command{"node", "service", "install"})},
		"the node stays here; delete what was copied to the other machine")
	return nil
}

// endStep prints a step's verdict, some notes and the next command, to which it adds no flag of this machine.
func endStep(a *cli.App, m moveMessage, verdict string, notes ...string) {
	a.Report(m, func() {
		a.PrintSentence(verdict)
		for _, note := range notes {
			a.Say("%s", note)
		}
		if !a.Quiet {
			a.Tell("holdfast: next: " + m.Next)
		}
	})
}

// explainMove gives each refusal of a move its next step.
func explainMove(err error) error {
	const again = "on the old machine, run the same node move with --out again; it sends only what is lacking"
	switch {
	case err == nil || errors.As(err, new(remedy.Error)):
		return err
	case errors.Is(err, relocate.ErrReleased):
		return exit.WithRemedy(err, exit.Usage,
			remedy.Stepf("finish the move to that folder"),
			remedy.Stepf("and you have erased that copy: %v", remedy.Command{"node", "move", "--cancel", "--force"}).When("only if the node has never started there"))
	case errors.Is(err, relocate.ErrOccupied):
		return exit.WithHint(err, exit.Usage, "name a new or empty folder, as with --to HOST:FOLDER or --volume NAME=PATH")
	case errors.Is(err, relocate.ErrNoRoom):
		return exit.WithHint(err, exit.Full, "free some space there, or name another disk with --to HOST:FOLDER or --volume NAME=PATH")
	case errors.Is(err, relocate.ErrIncomplete):
		return exit.WithHint(err, exit.Failed, "if it was copied to another folder, name that with --dir; otherwise, "+again)
	case errors.Is(err, relocate.ErrNoMove):
		return exit.WithRemedy(err, exit.Usage,
			remedy.Stepf("--in is for the new machine, with the new folder as --dir; a move begins on the old one: %v", remedy.Command{"node", "move", "--to", "HOST"}))
	case errors.Is(err, relocate.ErrForeignVolume):
		return exit.WithHint(err, exit.Failed, "if that folder is meant for this node, give it to the owner of the node's folder with chown, and run the same command again")
	case errors.Is(err, relocate.ErrOtherKeys):
		return exit.WithHint(err, exit.Integrity, "move them out of the node's folder, and run the same command again")
	case errors.Is(err, relocate.ErrDiffers):
		return exit.WithHint(err, exit.Integrity, again)
	case errors.Is(err, relocate.ErrSeat):
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("a store moves its seats by itself; see %v", remedy.Command{"store", "--help"}))
	case errors.Is(err, nodeconfig.ErrVolumeAway):
		return exit.WithRemedy(err, exit.Failed, remedy.Stepf("mount its disk; %v says what to do if that is lost", remedy.Command{"node", "doctor"}))
	case errors.Is(err, context.Canceled):
		return exit.WithHint(err, exit.Interrupted, "run the same command again; it goes on where it has stopped")
	case errors.Is(err, relocate.ErrUncopyable), errors.Is(err, relocate.ErrPrivate):
		return exit.WithHint(err, exit.Failed, "take it out of the node's folder, or repair it if the node needs it; then run the same command again")
	}
	return err
}
