// Package statuscmd has the commands that judge a vault: status, check, whatif, receipt and verify-receipt.
package statuscmd
