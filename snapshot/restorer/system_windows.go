package restorer

import "os"

// lockAlone has nothing to do: such a system removes no file that another process has open.
func lockAlone(*os.File) bool { return true }
