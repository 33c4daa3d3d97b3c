select count(*) from escapement.grant_source(?, ?), escapement.grant_kind(?, 'bench.*')
