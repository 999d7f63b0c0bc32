package atomicfile

import "os"

// markInUse has nothing to do: Windows does not remove a file that its writer has open.
func markInUse(*os.File) {}

func removeUnlessInUse(path string) { _ = os.Remove(path) }
