<linker>
  <!-- Serialization bindings name these types. DynamicDependency cannot keep a type that has no member to keep. -->
  <assembly fullname="Failover.Messages">
    <type fullname="Failover.Messages.IWireMessage" preserve="nothing" />
    <type fullname="Failover.Messages.WireSerializer" />
  </assembly>
  <!-- Akka.Hosting binds these, although the node uses no streams. -->
  <assembly fullname="Akka.Streams">
    <type fullname="Akka.Streams.Implementation.StreamRef.IStreamRefsProtocol" preserve="nothing" />
    <type fullname="Akka.Streams.Implementation.StreamRef.SinkRefImpl" preserve="nothing" />
    <type fullname="Akka.Streams.Implementation.StreamRef.SourceRefImpl" preserve="nothing" />
  </assembly>
</linker>
