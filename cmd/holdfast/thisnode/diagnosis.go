package thisnode

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/node"
)

func PrintDiagnosis(a *cli.App, f node.Finding) {

	a.Annotatef("%-8s %-14s %s\n", f.Result, f.Check, f.Text)
	if f.Hint != "" && f.Result != node.Good {
		a.Annotatef("%-8s %-14s %s\n", "", "", f.Hint)
	}
}
