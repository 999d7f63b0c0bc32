package backupflags

import (
	"github.com/spf13/pflag"

	"holdfast/vault/backuprun"
)

// smallChunksFlag is --small-chunks, whose default depends on the vault.
type smallChunksFlag struct {
	flag *pflag.Flag
	isOn bool
}

func (f *smallChunksFlag) add(fl *pflag.FlagSet) {
	fl.BoolVar(&f.isOn, "small-chunks", false,
		"send only what has changed in SQLite files and SQL dumps; on in a store of your own, and =false turns it off")
	f.flag = fl.Lookup("small-chunks")
}

// SmallChunks returns what the flags say.
func (f *BackupFlags) SmallChunks() backuprun.SmallChunks {
	switch {
	case f.smallChunks.flag == nil || !f.smallChunks.flag.Changed:
		return backuprun.SmallChunksInOwnStore
	case f.smallChunks.isOn:
		return backuprun.SmallChunksOn
	}
	return backuprun.SmallChunksOff
}
