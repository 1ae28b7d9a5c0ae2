/** With this variable, `bazaar up` exits once it has checked its options and read the files that they name. */
export const checkOnlyVariable = 'BAZAAR_CHECK_ONLY'

export const isCheckOnly = process.env[checkOnlyVariable] === '1'
delete process.env[checkOnlyVariable]
