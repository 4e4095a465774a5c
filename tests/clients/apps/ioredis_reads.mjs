// Prints whether the printed settings for reads reach a replica.
// SETTINGS

console.log((await reads.info()).includes("role:slave"));
process.exit(0);
