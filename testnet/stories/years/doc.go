// Package years plays years of a vault's life from a seed, and compares them with a plain model. It has only tests:
// they run the commands, real nodes and a gateway in one process under an injected clock. It knows no rule of the
// program but those in the manual, and stands on root, testnet and bg.Rounds.
package years
