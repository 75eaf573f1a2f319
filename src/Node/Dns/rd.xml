<Directives>
  <!-- The DNS package converts these structs with Marshal and reflection, for which a native build needs metadata. -->
  <Application>
    <Assembly Name="DNS">
      <Type Name="DNS.Protocol.Header" MarshalStructure="Required All" Dynamic="Required All" />
      <Type Name="DNS.Protocol.Question+Tail" MarshalStructure="Required All" Dynamic="Required All" />
      <Type Name="DNS.Protocol.ResourceRecords.ResourceRecord+Tail" MarshalStructure="Required All" Dynamic="Required All" />
      <Type Name="DNS.Protocol.ResourceRecords.ServiceResourceRecord+Head" MarshalStructure="Required All" Dynamic="Required All" />
      <Type Name="DNS.Protocol.ResourceRecords.StartOfAuthorityResourceRecord+Options" MarshalStructure="Required All" Dynamic="Required All" />
    </Assembly>
    <Assembly Name="System.Private.CoreLib">
      <Type Name="System.Byte" MarshalStructure="Required All" />
      <Type Name="System.UInt16" MarshalStructure="Required All" />
      <Type Name="System.UInt32" MarshalStructure="Required All" />
    </Assembly>
  </Application>
</Directives>
