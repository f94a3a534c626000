namespace PeerPigeon.Transport.Tests;

public sealed class RelayFrameTests
{
    [Fact]
    public void A_data_frame_has_the_documented_bytes() => Assert.Equal(
        "04" + "000000000000000000000000000001FF" + "0002" + "AABBCC", Convert.ToHexString(RelayFrame.Data(0x1FF, [0xAA, 0xBB, 0xCC], 2)));

    [Fact, Trait("Category", Fuzz.Category)]
    public void Every_field_of_a_frame_with_a_valid_type_can_be_read()
    {
        Random random = new(1);
        HashSet<RelayFrameType> seen = [];
        for (var round = 0; round < Fuzz.Rounds(50_000); round++)
        {
            byte[] frame = new byte[random.Next(48)];
            for (var at = 0; at < frame.Length; at++)
                frame[at] = (byte)random.Next(at == 0 || random.Next(2) == 0 ? 8 : 256);

            RelayFrameType type = RelayFrame.TypeOf(frame);
            seen.Add(type);
            if (type == RelayFrameType.Hello)
                RelayFrame.TryReadNetwork(frame, out _);
            if (type is RelayFrameType.Bind or RelayFrameType.Unbind or RelayFrameType.Data)
                Assert.Equal(frame[1..17], RelayFrame.Bind(RelayFrame.KeyOf(frame))[1..]);
            if (type == RelayFrameType.Data)
                Assert.False(RelayFrame.IsEncryptedLink(frame) && frame[RelayFrame.DataHeaderBytes] > 63);
        }

        Assert.Equal(Enum.GetValues<RelayFrameType>().Order(), seen.Order());
    }
}
