package local

import (
	"fmt"
	"os"
)

// EnvSendOnce names the variable that sets Options.SendOnce: "auto", "always" or "never".
const EnvSendOnce = "HOLDFAST_SEND_ONCE"

// SendOnce says when a backup sends only k rows of a large segment, and has members build the others.
type SendOnce int

// The values of SendOnce. Each of them needs nodes whose operators have opted in.
const (
	SendOnceAuto SendOnce = iota // where that is faster
	SendOnceAlways
	SendOnceNever
)

// SendOnceFromEnv returns the Options.SendOnce that the environment asks for.
func SendOnceFromEnv() (SendOnce, error) {
	switch text := os.Getenv(EnvSendOnce); text {
	case "", "auto":
		return SendOnceAuto, nil
	case "always":
		return SendOnceAlways, nil
	case "never":
		return SendOnceNever, nil
	default:
		return SendOnceAuto, fmt.Errorf("%s is %.40q: give auto, always or never", EnvSendOnce, text)
	}
}
