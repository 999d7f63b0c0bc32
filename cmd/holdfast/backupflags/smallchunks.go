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

// choice returns what the flag says.
func (f *smallChunksFlag) choice() backuprun.SmallChunks {
	return smallChunksOf(f.flag.Changed, f.isOn)
}

func smallChunksOf(isGiven, isOn bool) backuprun.SmallChunks {
	switch {
	case !isGiven:
		return backuprun.SmallChunksInOwnStore
	case isOn:
		return backuprun.SmallChunksOn
	}
	return backuprun.SmallChunksOff
}
