export default {
  test: {
    include: ["tests/*.test.js"],
    // The tests mostly wait, and CI runs them beside others.
    maxWorkers: 3,
    testTimeout: 120_000,
    hookTimeout: 120_000,
    silent: "passed-only",
  },
};
