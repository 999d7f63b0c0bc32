// Package uicmd is the command ui: it starts the pages of internal/app/ui, and opens a browser on them.
package uicmd
