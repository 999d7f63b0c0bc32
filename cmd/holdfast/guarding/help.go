package guarding

const (
	KeyHelp   = "the guardian's key file (default: the one that holdfast guardian confirm or accept has noted)"
	PlaceHelp = "After holdfast guardian confirm, this machine knows the key and the vault. On another machine,\n" +
		"give --key, the vault's ID and the address of a node."
	VerbUndo = "undo"
)
