using System.Runtime.InteropServices;

namespace Failover.Logs.Tests;

/// <summary>A broker that librdkafka simulates within this process, on a real port.</summary>
public sealed partial class MockBroker : IDisposable
{
    /// <summary>Of those that the package brings, the one that needs nothing else to be installed.</summary>
    private const string Library = "centos8-librdkafka";

    /// <summary>Kinds of requests, and errors, as Kafka's protocol numbers them.</summary>
    public const short Produce = 0;

    /// <inheritdoc cref="Produce"/>
    public const short InitProducerId = 22;

    /// <inheritdoc cref="Produce"/>
    public const int TopicAuthorizationFailed = 29;

    /// <inheritdoc cref="Produce"/>
    public const int ClusterAuthorizationFailed = 31;

    private readonly nint _owner = New(0, NewSettings(), 0, 0);
    private readonly nint _cluster;

    public MockBroker()
    {
        _cluster = NewCluster(_owner, 1);
        // By default it names a controller that does not exist, and admin requests wait for that.
        SetController(_cluster, 1);
        Address = Marshal.PtrToStringUTF8(Bootstraps(_cluster))!;
    }

    public string Address { get; }

    /// <summary>It closes its connections and takes no new ones. It keeps what it has.</summary>
    public void GoAway() => Assert.Equal(0, SetDown(_cluster, 1));

    public void ComeBack() => Assert.Equal(0, SetUp(_cluster, 1));

    /// <summary>Answers the next requests of a kind with an error.</summary>
    public void Refuse(short request, int error, int times) =>
        PushErrors(_cluster, request, (nuint)times, [.. Enumerable.Repeat(error, times)]);

    /// <summary>Says of a topic that there is something wrong with it; 0: nothing any more.</summary>
    public void Refuse(string topic, int error) => SetError(_cluster, topic, error);

    public void Create(string topic) => Assert.Equal(0, CreateTopic(_cluster, topic, partitions: 4, replicas: 1));

    public void Delete(string topic) => Assert.Equal(0, DeleteTopic(_cluster, topic));

    public void Dispose()
    {
        DestroyCluster(_cluster);
        Destroy(_owner);
    }

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_new")]
    private static partial nint NewSettings();

    [LibraryImport(Library, EntryPoint = "rd_kafka_new")]
    private static partial nint New(int type, nint settings, nint error, nint errorSize);

    [LibraryImport(Library, EntryPoint = "rd_kafka_destroy")]
    private static partial void Destroy(nint owner);

    [LibraryImport(Library, EntryPoint = "rd_kafka_mock_cluster_new")]
    private static partial nint NewCluster(nint owner, int brokers);

    [LibraryImport(Library, EntryPoint = "rd_kafka_mock_cluster_destroy")]
    private static partial void DestroyCluster(nint cluster);

    [LibraryImport(Library, EntryPoint = "rd_kafka_mock_cluster_bootstraps")]
    private static partial nint Bootstraps(nint cluster);

    [LibraryImport(Library, EntryPoint = "rd_kafka_mock_set_controller_id")]
    private static partial void SetController(nint cluster, int broker);

    [LibraryImport(Library, EntryPoint = "rd_kafka_mock_topic_create", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int CreateTopic(nint cluster, string topic, int partitions, int replicas);

    [LibraryImport(Library, EntryPoint = "rd_kafka_mock_topic_delete", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int DeleteTopic(nint cluster, string topic);

    [LibraryImport(Library, EntryPoint = "rd_kafka_mock_broker_set_down")]
    private static partial int SetDown(nint cluster, int broker);

    [LibraryImport(Library, EntryPoint = "rd_kafka_mock_broker_set_up")]
    private static partial int SetUp(nint cluster, int broker);

    [LibraryImport(Library, EntryPoint = "rd_kafka_mock_push_request_errors_array")]
    private static partial void PushErrors(nint cluster, short request, nuint count, int[] errors);

    [LibraryImport(Library, EntryPoint = "rd_kafka_mock_topic_set_error", StringMarshalling = StringMarshalling.Utf8)]
    private static partial void SetError(nint cluster, string topic, int error);
}
