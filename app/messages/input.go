package messages

import "slices"

// BadInput says which part of a command line has caused a failure.
type BadInput struct {
	Flags  []string `json:"flags"`  // whose value is wrong, or of which one is missing; without dashes, ADDRESS for that argument, and empty if that is not known
	Reason string   `json:"reason"` // the message, without the flag in front
}

// IsAboutInput reports whether another command line could succeed where this one has failed.
func (f Failure) IsAboutInput() bool { return f.Input != nil || f.Error.Code == "E_USAGE" }

// IsAbout reports whether the failure names one of some flags.
func (f Failure) IsAbout(flags ...string) bool {
	return f.Input != nil && slices.ContainsFunc(flags, func(name string) bool { return slices.Contains(f.Input.Flags, name) })
}

// Reason is the message for a person who has typed no flag.
func (f Failure) Reason() string {
	if f.Input != nil {
		return f.Input.Reason
	}
	return f.Message
}
