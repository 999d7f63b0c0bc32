// Package watchcmd has the commands that find what needs a person: watch, drill, news and loss.
package watchcmd
