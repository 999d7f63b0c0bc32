// Package nodecmd has the commands node and operator. The running node keeps the rules of drains and evictions;
// the commands ask the operator, and print.
package nodecmd
