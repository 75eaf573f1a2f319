namespace Failover.Transport.Loop;

/// <summary>Runs each task on a new thread, so that blocking work neither starves the pool nor waits for it.</summary>
/// <remarks>Starting a thread needs two file descriptors. Without them, the task runs on the pool.</remarks>
internal sealed class OwnThreadScheduler(string name, ThreadPriority priority = ThreadPriority.Normal) : TaskScheduler
{
    public void Run(Action work) => Start(work.Invoke);

    protected override void QueueTask(Task task) => Start(() => TryExecuteTask(task));

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks() => [];

    private void Start(ThreadStart work)
    {
        try
        {
            new Thread(work)
            {
                IsBackground = true,
                Name = name,
                Priority = priority,
            }.Start();
        }
        catch (Exception failed) when (failed is OutOfMemoryException or ThreadStartException)
        {
            ThreadPool.QueueUserWorkItem(static run => run(), work, preferLocal: false);
        }
    }
}
