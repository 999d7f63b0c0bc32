package remote

// IsFolder reports whether the address is that of a folder. Any other storage is another machine's: it needs a key,
// has a clock of its own, and does not fail with this machine.
func (a Address) IsFolder() bool { return a.folder != "" }
