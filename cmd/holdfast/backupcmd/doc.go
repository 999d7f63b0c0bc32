// Package backupcmd has the commands backup, put and get.
package backupcmd
