// The runtime loads this into each process of the soak lab (DOTNET_STARTUP_HOOKS), so that the lab can measure the live heap of an unchanged build.
// A client of the socket sends the number of bytes to leak, which is zero except in the lab's self-test, and gets the size of the live heap.
using System;
using System.Buffers;
using System.Collections;
using System.Collections.Generic;
using System.IO;
using System.Net.Sockets;
using System.Reflection;
using System.Threading;

internal static class StartupHook
{
    private static readonly List<byte[]> Leaked = [];

    public static void Initialize() => new Thread(Serve) { IsBackground = true }.Start();

    private static void Serve()
    {
        string path = $"{Environment.ProcessId}.heap";
        File.Delete(path);
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));
        listener.Listen();
        while (true)
        {
            using var client = new NetworkStream(listener.Accept(), ownsSocket: true);
            if (new BinaryReader(client).ReadInt64() is > 0 and var bytes)
                Leaked.Add(new byte[bytes]);
            EmptyArrayPool();
            GC.Collect();
            GC.WaitForPendingFinalizers();
            GC.Collect();

            // GetTotalMemory would add what other threads have allocated since the collection.
            client.Write(BitConverter.GetBytes(GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes));
        }
    }

    // The size of the shared pool varies by more than the leaks that the lab looks for, and the runtime has no public way to empty it.
    // A rented buffer is not in the pool, so a leak of such buffers is still measured.
    private static void EmptyArrayPool()
    {
        var perCoreBuffers = (Array)PoolField("_buckets");
        Array.Clear(perCoreBuffers);

        // The keys of this table are the threads' caches. Their element type is internal to the runtime.
        foreach (object entry in (IEnumerable)PoolField("_allTlsBuckets"))
        {
            PropertyInfo key = entry.GetType().GetProperty("Key")!;
            var perThreadBuffers = (Array)key.GetValue(entry)!;
            Array.Clear(perThreadBuffers);
        }
    }

    private static object PoolField(string name)
    {
        ArrayPool<byte> pool = ArrayPool<byte>.Shared;
        FieldInfo? field = pool.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic);
        return field?.GetValue(pool) ?? throw new MissingFieldException(pool.GetType().Name, name);
    }
}
