package backupflags

import (
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/backuprun"
)

// smallChunksFlag is --small-chunks, whose default depends on the vault.
type smallChunksFlag struct {
	flag *pflag.Flag
	isOn bool
}

func (f *smallChunksFlag) add(k cli.KeyFlags) {
	k.Bool(&f.isOn, "small-chunks", false)
	f.flag = k.Set.Lookup("small-chunks")
}

// choice returns what the flag says.
func (f *smallChunksFlag) choice() backuprun.SmallChunks {
	switch {
	case !f.flag.Changed:
		return backuprun.SmallChunksInOwnStore
	case f.isOn:
		return backuprun.SmallChunksOn
	}
	return backuprun.SmallChunksOff
}
