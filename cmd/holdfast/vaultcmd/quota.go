package vaultcmd

import (
	"strings"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/store/seats"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// quotaFlag adds --quota to a command that enrols a device.
func quotaFlag(fl *pflag.FlagSet, p *string) {
	cli.SizeFlag(fl, p, "quota", "", "space for the device's shards, redundancy included; 0 for no limit (default: for a gateway in a network, 4/5 of the free space)")
}

// readQuota returns devices.UsualQuota if the flag is not given.
func readQuota(text string, rights ledger.Rights) (int64, error) {
	if strings.TrimSpace(text) == "" {
		return devices.UsualQuota, nil
	}
	if !rights.CanAppend() {
		return 0, exit.Usagef("--quota needs append, gateway or full rights")
	}
	return cli.ParseQuota(text)
}

// sayUsualQuota tells a new gateway's owner what it has got without asking.
func sayUsualQuota(a *cli.App, asked int64, g ledger.Grant, c ledger.Charter) {
	if asked != devices.UsualQuota || g.Rights != ledger.Gateway || seats.IsNetwork(c.Network) {
		return
	}
	renew := remedy.Command{"vault", "device", "renew", g.Device.Short(), "--quota", "SIZE", "--phrase-file", "KIT"}
	if g.Quota == 0 {
		a.Warn("the gateway has no quota, since the nodes show almost no free space; once they have some: %v", renew)
		return
	}
	a.Say("the gateway's quota is %s, four fifths of the free space, so that an intruder cannot fill the vault; to change it, or with 0 to remove it: %v",
		prose.FormatSize(devices.TotalQuota(g, c)), renew)
}

// sayOwnQuota is sayUsualQuota for this machine.
func sayOwnQuota(a *cli.App, asked int64, p local.Profile, c ledger.Charter) {
	if g, err := ledger.ReadGrant(p.Grant); err == nil { // it has just been enrolled
		sayUsualQuota(a, asked, g, c)
	}
}
