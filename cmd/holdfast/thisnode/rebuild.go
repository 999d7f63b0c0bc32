package thisnode

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/relocate"
	"holdfast/p2p/network"
	"holdfast/store/disk"
)

// This file holds what setup and node resume say when they rebuild a node.

const (
	// SavedKeysFlag names the file that node save-keys has written.
	SavedKeysFlag = "saved-keys"
	// HintSaveKeys is the command that writes that file.
	// HintRenew gives a rebuilt node its vote in a vault that does not follow its operators.
	// CostOfJoining is what a new node in place of a lost one means for the others.
	CostOfJoining = "The other operators must then admit the new node. " +
		"A vault that does not follow its operators needs its kit for that, and can replace only a few nodes in its life."
)

func HintSaveKeys() remedy.Command { return remedy.Command{"node", "save-keys", "FILE"} }

func HintRenew() remedy.Command {
	return remedy.Command{"vault", "change", "--renew", "--phrase-file", "KIT"}
}

// ReadSavedKeys reads the file that SavedKeysFlag names.
func ReadSavedKeys(a *cli.App, path string) (identity.Saved, error) {
	saved, err := identity.ReadSaved(path)
	if err == nil {
		a.WarnModeless(path)
	}
	return saved, exit.Unreadable(err)
}

// Rebuild is site.Site.Rebuild. It prints only warnings, and its errors name the next step.
func Rebuild(ctx context.Context, a *cli.App, s site.Site, saved identity.Saved) (site.Rebuilt, error) {
	r, err := s.Rebuild(ctx, saved, a.Clock)
	switch {
	case errors.Is(err, site.ErrStillRuns):
		return r, exit.WithRemedy(err, exit.Explain(err).Exit,
			remedy.Stepf("to move it here with its votes and shards, run on that machine: %v", remedy.Command{"node", "move", "--to", "HOST"}))
	case errors.Is(err, network.ErrRemoved):
		return r, exit.WithRemedy(err, exit.NoRight, remedy.Stepf("ask an operator for a new invitation, and run: %v", remedy.Command{"network", "join", "CODE", "--offer", "SIZE"}))
	case errors.Is(err, identity.ErrNodeExists), errors.Is(err, identity.ErrVolumeInUse):
		return r, exit.WithRemedy(err, exit.Usage, remedy.Stepf("rebuild the node in an empty folder: %v", remedy.Command{"node", "resume", "--saved-keys", "FILE", "--dir", "DIR"}))
	case err != nil || r.Again:
		return r, err
	}
	c, err := nodeconfig.ReadConfig(s.Dir)
	if err != nil {
		return r, err
	}
	if c.Capacity < saved.Config.Capacity {
		a.Warn("the disk of %s has no space for %s, so the node offers %s; to add a disk: %v",
			s.Dir, prose.FormatSize(saved.Config.Capacity), prose.FormatSize(c.Capacity), remedy.Command{"node", "volume", "add", "PATH", "--size", "SIZE"})
	}
	if !slices.Equal(c.Listen, saved.Config.Listen) {
		a.Warn("the node now listens on %s", strings.Join(c.Listen, ", "))
	}
	if r.OtherPass {
		a.Warn("this machine has already joined a network by itself, and keeps that place for its own vaults")
	}
	if r.Alone {
		a.Warn("no other node has answered; run \"node address\" on one of them, and give its line to this one: %v", remedy.Command{"network", "mend", "LINE"})
	}
	WarnOfOldAnnounce(a, c)
	WarnOfOldHostName(a, c)
	WarnOfOldMachine(a, s.Dir)
	return r, nil
}

// WarnOfOldAnnounce is for a node that has come to another machine.
func WarnOfOldAnnounce(a *cli.App, c nodeconfig.Config) {
	if len(c.Announce) > 0 {
		a.Warn("the node still announces %s; forward that to this machine, or give the new address: %v",
			strings.Join(c.Announce, ", "), remedy.Command{"node", "address", "IP"})
	}
}

// WarnOfOldHostName is for a node that has come to another machine.
func WarnOfOldHostName(a *cli.App, c nodeconfig.Config) {
	if c.HostName != "" {
		a.Warn("the node's host name %s must now lead to this machine", c.HostName)
	}
}

// WarnOfOldMachine names what a saved node.toml says of a machine that may be dead.
func WarnOfOldMachine(a *cli.App, dir string) {
	c, err := nodeconfig.ReadConfig(dir)
	if err != nil {
		return
	}
	for _, v := range c.AllVolumes() {
		if v.Name == nodeconfig.MainVolume {
			continue
		}
		if _, away := disk.ReadMarker(v.Path); away != nil {
			a.Warn("volume %s is not at %s, and repair waits for it; mount its disk, or, if that is lost too, run: %v",
				v.Name, v.Path, remedy.RemoveVolume("", v.Name))
		}
	}
	if len(c.Listen) > 0 && len(relocate.FitListen(c.Listen)) == 0 {
		a.Warn("this machine cannot listen on %s; put its own address into `listen` in %s", strings.Join(c.Listen, ", "), filepath.Join(dir, nodeconfig.ConfigName))
	}
}

// HintAdmit returns the command by which another operator admits the server in a folder.
func HintAdmit(dir string) string {
	s := site.Site{Dir: dir}.Server()
	return remedy.Command{"network", "admit", s.Node.String(), "--fingerprint", s.Fingerprint()}.String()
}
