package ledgerserver

const LossPart = lossPart
