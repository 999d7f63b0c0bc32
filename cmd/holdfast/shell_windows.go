package main

import "os/exec"

// cancelChildren has no process groups to use here: only the shell is killed.
func cancelChildren(*exec.Cmd) {}
