//go:build !linux

package inuse

// readProcesses finds none: on these systems only locks show that a file is in use.
func readProcesses() processes { return processes{unknown: true} }

func programOf(pid int) Program { return Program{PID: max(pid, 0)} }

func idAt(string) (fileID, bool) { return fileID{}, false }
