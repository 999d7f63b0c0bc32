package remedy

// GiveUpVolume is the kind of the remedies that go on without a node's volume.
const GiveUpVolume Kind = "give_up_volume"

// NewVolume returns the remedy that discards a node's votes with its main volume. The text says when that is right.
func NewVolume(text string) Remedy {
	return Remedy{Kind: GiveUpVolume, Destroys: true, Text: text, Command: Command{"node", "resume", "--new-volume", "--operator", "FILE"}}
}

// RemoveVolume returns the remedy that gives up the shards on another volume.
func RemoveVolume(text, name string) Remedy {
	return Remedy{Kind: GiveUpVolume, Destroys: true, Text: text, Command: Command{"node", "volume", "remove", name, "--lost"}}
}
