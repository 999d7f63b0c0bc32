package archiver

// noteShown records an excluded path that the recorded patterns do not explain.
func (r *archiving) noteShown(path string) {
	if r.recorded != r.options.Exclude && !r.recorded.MatchItself(path) {
		r.omit(path)
	}
}
