// Formations that compete for CPU time fail over.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
