// Package nodecmd has the commands node and operator.
package nodecmd
