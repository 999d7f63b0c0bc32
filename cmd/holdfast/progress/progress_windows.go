package progress

import "os"

// notifyProgress has no signal to wait for here.
func notifyProgress(chan os.Signal) (stop func()) { return func() {} }
