package failure

// WorkError says what a failure means for the command's own work. Those words stay when a store's cause takes the place
// of the rest. Err may be nil.
type WorkError struct {
	Work string
	Err  error
}

func (e WorkError) Error() string {
	if e.Err == nil {
		return e.Work
	}
	return e.Work + ": " + e.Err.Error()
}

func (e WorkError) Unwrap() error { return e.Err }
