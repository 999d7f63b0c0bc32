package root

import (
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/vault/local"
)

// resticVersion is the release whose flags and JSON --compat restic follows. Wrappers choose their flags by it.
const resticVersion = "0.19.0"

// versionMessage is printed by version.
type versionMessage struct {
	Version   string `json:"version"`          // with --compat restic, the release of restic that is followed
	Holdfast  string `json:"holdfast_version"` // this program's version
	GoVersion string `json:"go_version"`       // of the Go release that built it
	GoOS      string `json:"go_os"`            // the system that it is built for
	GoArch    string `json:"go_arch"`          // the processor that it is built for
}

// MessageType implements cli.Message.
func (versionMessage) MessageType() string { return "version" }

func versionCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "print the program's version", Args: cli.Exactly(0), Example: "  holdfast version",
		RunE: func(*cobra.Command, []string) error {
			m, follows := versionMessage{cli.Version(), cli.Version(), runtime.Version(), runtime.GOOS, runtime.GOARCH}, ""
			if a.LikeRestic() {
				m.Version, follows = resticVersion, " in place of restic "+resticVersion
			}
			a.Reportf(m, "holdfast %s%s compiled with %s on %s/%s\n", m.Holdfast, follows, m.GoVersion, m.GoOS, m.GoArch)
			return nil
		},
	}
}

// resticCommands are the verbs that restic's wrappers call around a backup, and that a vault has no use for.
// None changes anything, and each fails if the vault is not on this machine.
func resticCommands(a *cli.App) []*cobra.Command {
	verb := func(use, short string, args int, run func(c *cobra.Command, args []string, p local.Profile) error) *cobra.Command {
		return &cobra.Command{
			Use: use, Short: short, Hidden: true, Args: cli.Exactly(args), Example: "  holdfast " + use + " --compat restic",
			RunE: func(c *cobra.Command, args []string) error {
				if !a.LikeRestic() {
					return exit.WithHint(fmt.Errorf("%s is a command of restic", c.Name()), exit.Usage,
						insteadOf(c.Name())+"; add --compat restic for scripts that need the word")
				}
				p, err := profileOf(a)
				if err != nil {
					return err
				}
				return run(c, args, p)
			},
		}
	}
	return []*cobra.Command{
		verb("unlock", "do nothing: a vault has no stale locks", 0, func(*cobra.Command, []string, local.Profile) error {
			a.Say("there is nothing to unlock: a lock ends with the process that holds it")
			return nil
		}),
		verb("prune", "do nothing: nodes free the space of deleted snapshots", 0, func(*cobra.Command, []string, local.Profile) error {
			a.Warn("prune has no effect: %v deletes snapshots, and %v repacks what is left", remedy.Command{"forget", "--prune"}, remedy.Command{"compact"})
			return nil
		}),
		verb("init", "say whether the vault exists", 0, func(_ *cobra.Command, _ []string, p local.Profile) error {
			// Wrappers recognize an existing repository by restic's words.
			return exit.WithRemedy(fmt.Errorf("vault %s is already initialized: config file already exists", p.Name), exit.Failed, remedy.Stepf("%v makes another vault", remedy.Command{"vault", "create"}))
		}),
		verb("cat config", "print the vault's ID if its members answer", 1, func(c *cobra.Command, args []string, _ local.Profile) error {
			return catConfig(c, a, args[0])
		}),
	}
}

// insteadOf says what does the work of one of restic's commands.
func insteadOf(verb string) string {
	return map[string]string{
		"unlock": "a vault has no stale locks",
		"prune":  "holdfast forget deletes snapshots, and holdfast compact frees what they still take",
		"init":   "holdfast setup PATH creates a vault",
		"cat":    "holdfast dump SNAP PATH prints a file",
	}[verb]
}

func profileOf(a *cli.App) (local.Profile, error) {
	h, err := cli.Home()
	if err != nil {
		return local.Profile{}, err
	}
	name, err := h.Find(a.VaultRef())
	if err != nil {
		return local.Profile{}, err
	}
	return h.Load(name)
}

// resticConfig is the part of a repository's configuration that a vault has too.
type resticConfig struct {
	ID string `json:"id"`
}

// catConfig asks the members, since scripts use the command to see whether a repository is within reach.
func catConfig(c *cobra.Command, a *cli.App, what string) error {
	if what != "config" {
		return exit.Usagef("cat takes only config: a vault has none of restic's other objects")
	}
	s, _, err := a.SyncedToRead(c.Context())
	if err != nil {
		return err
	}
	defer s.Close()
	a.EmitDocument(resticConfig{s.Replica.Vault().Hex()})
	return nil
}
