using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace PeerPigeon.Actors.Tests.Corpus;

/// <summary>Generated Protobuf messages. The library's own ones have every kind of field, so the corpus needs no protoc.</summary>
public static class Protobuf
{
    public static Timestamp ProtobufScalars => new() { Seconds = 1_772_366_400, Nanos = 5 };
    public static FieldMask ProtobufRepeated => new() { Paths = { "name", "price" } };
    public static Api ProtobufNestedWithEnum => new() { Name = "till", Methods = { new Method { Name = "Sell" } }, Syntax = Syntax.Proto3 };
    public static Envelope<Duration> ProtobufInRecord => new("timeout", new() { Seconds = 30 });
    public static BytesValue ProtobufBytes => new() { Value = ByteString.CopyFrom(1, 2) };
    public static Any ProtobufAny => Any.Pack(ProtobufScalars);
    public static Value ProtobufOneofScalar => Value.ForNumber(7);
    public static Value ProtobufOneofMessage => Value.ForList(Value.ForString("tea"));
    public static Struct ProtobufMap => new() { Fields = { ["item"] = Value.ForString("tea") } };
    public static Google.Protobuf.Reflection.EnumDescriptorProto.Types.EnumReservedRange ProtobufUnsetOptional => new() { Start = 1 };
}
