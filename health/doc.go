// Package health lists what in a vault needs a person. Gather finds the facts, with what could not be checked, and
// Facts.Concerns is the one pure function that judges them. The exit code, the terminal, the page, the metrics, the
// library, doctor and the routes only select from that list and word it. It does not print or send.
package health
