package thisnode

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/node"
)

func PrintDiagnosis(a *cli.App, f node.Finding) {
	if a.JSON {
		return
	}
	a.Printf("%-8s %-14s %s\n", f.Result, f.Check, f.Text)
	if f.Hint != "" && f.Result != node.Good {
		a.Printf("%-8s %-14s %s\n", "", "", f.Hint)
	}
}
