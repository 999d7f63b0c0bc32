package main

import (
	"os"

	"holdfast/cmd/holdfast/root"
)

func main() {
	os.Exit(root.Main())
}
