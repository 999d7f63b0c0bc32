package root

import (
	"strings"

	"github.com/spf13/cobra"
)

// usualWords returns what other tools call the work of a command.
func usualWords(command string) string {
	return map[string]string{
		"forget":    "delete del remove rm prune purge expire",
		"compact":   "prune gc cleanup",
		"check":     "verify validate fsck test scrub",
		"drill":     "verify test",
		"setup":     "init install configure wizard",
		"backup":    "save archive snapshot upload sync",
		"restore":   "extract download undelete",
		"trash":     "undelete",
		"snapshots": "list log archives versions",
		"find":      "search locate",
		"dump":      "cat",
		"stats":     "du df size usage",
		"status":    "info health",
		"watch":     "alarms alerts notify monitor",
		"config":    "exclude ignore settings",
		"schedule":  "cron timer",
		"offsite":   "replicate mirror remote",
		"vault":     "passwd password key kit repository",
		"ui":        "web gui",
	}[command]
}

// suggestFor makes a command the answer to the usual words for it, and to the names of those below it.
func suggestFor(c *cobra.Command) {
	c.SuggestFor = strings.Fields(usualWords(c.Name()))
	for _, sub := range c.Commands() {
		if !isGeneric(sub.Name()) {
			c.SuggestFor = append(c.SuggestFor, sub.Name())
		}
	}
}

// isGeneric reports whether so many commands have a word below them that it points to none.
func isGeneric(word string) bool {
	switch word {
	case "list", "show", "add", "remove", "install", "create", "init", "verify", "test", "key", "service", "du", "usage":
		return true
	}
	return false
}
