package disk

// A move gives a file another place in such a way that no crash leaves it without one: the new
// name is flushed before the old one is taken away. Its caller flushes the folder of the new name
// between beginMove and endMove, and that of the old name afterwards.
type move struct {
	from, to string
	linked   bool // the file has both names
}

// beginMove gives a file its new name.
func (d *Disk) beginMove(from, to string) (move, error) {
	if d.files.link(from, to) == nil {
		return move{from, to, true}, nil
	}
	// The file system has no links.
	if err := d.files.rename(from, to); err != nil {
		d.folders.forget() // one may have been removed under us
		return move{}, err
	}
	return move{from, to, false}, nil
}

// endMove takes the old name away, or the new one if its flush has failed. The old name stays in
// tmp/ as a hint, where that can be.
func (d *Disk) endMove(m move, flushErr error) (hint string, err error) {
	err = flushErr
	if err == nil && m.linked {
		hint = d.tempPath()
		err = d.files.rename(m.from, hint)
	}
	if err == nil {
		return hint, nil
	}
	// Not promised, so not done.
	if m.linked {
		_ = d.files.remove(m.to)
	} else {
		_ = d.files.rename(m.to, m.from)
	}
	return "", err
}
