// Formations of several processes each: one after the other, so that they do not take each other's processor.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
