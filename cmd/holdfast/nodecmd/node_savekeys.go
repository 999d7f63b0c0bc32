package nodecmd

import (
	"context"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
)

// keysSavedMessage is printed by node save-keys once the file is on its disk.
type keysSavedMessage struct {
	File string `json:"file"` // that holds the keys
	Node string `json:"node"` // the node's public key
}

func (keysSavedMessage) MessageType() string { return "node_keys_saved" }

func nodeSaveKeys(a *cli.App) *cobra.Command {
	var dir, operator string
	c := &cobra.Command{
		Use: "save-keys FILE", Short: "save all that a rebuild of this node needs, for a USB stick", Args: cli.Exactly(1),
		Long: "Writes the node's key, the operator key, the settings and the node's place in its network into FILE, or\n" +
			"for - to standard output. The node may run. The file is secret, and backups leave it out. If this machine\n" +
			"is lost, holdfast setup or holdfast node resume rebuilds the node from it. It also serves as the operator's\n" +
			"key file. Save the keys again when holdfast node status says so.",
		Example: "  holdfast node save-keys /media/stick/bakery.keys",
		RunE: func(c *cobra.Command, args []string) error {
			s, err := siteAt(dir)
			if err != nil {
				return err
			}
			return saveKeys(c.Context(), a, s, args[0], operator)
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().StringVar(&operator, "operator", "", "the operator's key file (default: the one that network create or join has made, or else FILE)")
	return c
}

func siteAt(dir string) (site.Site, error) {
	if err := thisnode.NeedDir(dir); err != nil {
		return site.Site{}, err
	}
	h, err := cli.Home()
	return site.Site{Home: h.Dir, Dir: dir}, err
}

func saveKeys(ctx context.Context, a *cli.App, s site.Site, file, operatorFile string) (err error) {
	write := func(saved identity.Saved) error { return identity.WriteSaved(file, saved) }
	if file == "-" {
		if a.JSON || cli.Terminal(a.Out) {
			return exit.Usagef("the keys go neither to a terminal nor into JSON; name a file")
		}
		write = func(saved identity.Saved) error {
			content, err := saved.Encode()
			if err != nil {
				return err
			}
			_, err = a.Out.Write(content)
			return err
		}
	}
	if _, err := nodeconfig.ReadConfig(s.Dir); err != nil {
		return err
	}
	if operatorFile == "" {
		if operatorFile, err = findOperatorKey(s, file); err != nil {
			return err
		}
	}
	operator, _, err := a.OperatorKey(operatorFile)
	if err != nil {
		return exit.Unreadable(err)
	}
	saved, err := s.SaveKeys(ctx, operator, write)
	switch {
	case errors.Is(err, identity.ErrOtherFile):
		return exit.WithHint(err, exit.Usage, "name a new file, such as "+saved.Cert.Name+".keys on a USB stick")
	case err != nil || file == "-":
		return exit.Unreadable(err)
	default:
		a.Reportf(keysSavedMessage{File: file, Node: saved.Cert.Node.String()}, "the keys of %s's node are saved in %s\n", saved.Cert.Name, cli.FileName(file))
	}
	a.Say("the file is secret: lock it away in another building, and not with a guardian")
	if operatorFile == s.OperatorKey() {
		a.Say("it also has the operator key, so you can then delete %s", cli.FileName(operatorFile))
	}
	return nil
}

// findOperatorKey takes an earlier copy if the operator's own file is put away.
func findOperatorKey(s site.Site, file string) (string, error) {
	if _, err := os.Lstat(s.OperatorKey()); err == nil {
		return s.OperatorKey(), nil
	}
	if identity.IsSavedFile(file) {
		return file, nil
	}
	return "", exit.WithHint(errors.New("a rebuild needs the operator key, which is not on this machine"), exit.Usage,
		"add --operator with the operator's key file, or with keys that you have saved earlier")
}

// keysNote is empty unless the keys need saving.
func keysNote(state site.KeysState) string {
	switch state {
	case site.KeysMissing:
		return "the node's keys are not saved, so it cannot be rebuilt if this machine is lost"
	case site.KeysOutdated:
		return "the saved keys are outdated, because the node's settings or its network have changed"
	case site.KeysCurrent:
	}
	return ""
}

// rebuildNode is node resume with saved keys.
func rebuildNode(ctx context.Context, a *cli.App, dir, file string) error {
	s, err := siteAt(dir)
	if err != nil {
		return err
	}
	saved, err := thisnode.ReadSavedKeys(a, file)
	if err != nil {
		return err
	}
	r, err := thisnode.Rebuild(ctx, a, s, saved)
	if err != nil {
		return err
	}
	if !r.Again {
		warnNewVote(a)
	}
	a.Report(newVolumeMessage{Dir: dir, Node: r.Cert.Node.String(), Serial: r.Cert.Serial}, func() {
		if r.Again {
			a.Printf("the node of %s is already in %s, and stays as it is\n", r.Cert.Name, cli.FileName(dir))
			a.Say("next: %v", remedy.Command{"node", "doctor"})
			return
		}
		a.Printf("the node of %s is rebuilt in %s\n", r.Cert.Name, cli.FileName(dir))
		a.Say("%v", hintStart())
	})
	return nil
}
